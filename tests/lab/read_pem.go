// Copyright (c) 2026, the quorum.etcd authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Reads a JSON list of files from standard input, and prints the PEM blocks that Go finds in each file.
// All binary data is in Base64.
package main

import (
	"encoding/json"
	"encoding/pem"
	"log"
	"os"
)

func main() {
	var files [][]byte
	if err := json.NewDecoder(os.Stdin).Decode(&files); err != nil {
		log.Fatal(err)
	}
	found := make([][]*pem.Block, len(files))
	for index, content := range files {
		for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
			found[index] = append(found[index], block)
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(found); err != nil {
		log.Fatal(err)
	}
}
