// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Signs an Ethereum transfer: go run sign.go WALLET. Needs Go 1.19 and no modules.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	var file, signed map[string]any
	must(0, json.Unmarshal(must(os.ReadFile(os.Args[1])), &file))
	body := must(json.Marshal(map[string]any{
		"wallet": file["wallet"], "chain": "ethereum",
		"transaction": map[string]any{
			"chainId": 11155111, "nonce": 0, "to": "0x000000000000000000000000000000000000dEaD", "gas": 21000,
			"value": "10000000000000000", "maxFeePerGas": "30000000000", "maxPriorityFeePerGas": "1000000000",
		},
	}))

	url := os.Getenv("RENCLAVE_URL")
	if url == "" {
		url = "http://localhost:3000"
	}
	request := must(http.NewRequest("POST", url+"/sign", bytes.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	answer := must(http.DefaultClient.Do(request))
	defer answer.Body.Close()
	must(0, json.NewDecoder(answer.Body).Decode(&signed))
	if answer.StatusCode != http.StatusOK {
		log.Fatal(signed["error"])
	}
	fmt.Println(signed["signed_transaction"]) // for eth_sendRawTransaction
}
