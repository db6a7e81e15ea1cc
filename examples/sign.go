// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Signs an Ethereum transfer: go run sign.go WALLET. Needs Go 1.19 and no modules.
package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// The header by which the enclave knows a caller.
func authorization(keyFile, quorumKey, target string, body []byte) string {
	now, hash := time.Now().UnixMilli(), sha256.Sum256(body)
	message := append([]byte("renclave/call/v1\x00"), must(hex.DecodeString(quorumKey))...)
	message = append(binary.LittleEndian.AppendUint16(message, uint16(len(target))), target...)
	digest := sha256.Sum256(append(binary.LittleEndian.AppendUint64(message, uint64(now)), hash[:]...))
	block, _ := pem.Decode(must(os.ReadFile(keyFile)))
	r, s, err := ecdsa.Sign(rand.Reader, must(x509.ParsePKCS8PrivateKey(block.Bytes)).(*ecdsa.PrivateKey), digest[:])
	must(0, err)
	signature := append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
	return fmt.Sprintf("Renclave caller=%s,time=%d,signature=%s",
		strings.TrimSuffix(filepath.Base(keyFile), ".pem"), now, base64.RawURLEncoding.EncodeToString(signature))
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
	if caller := os.Getenv("RENCLAVE_CALLER"); caller != "" {
		request.Header.Set("Authorization", authorization(caller, os.Getenv("RENCLAVE_QUORUM_KEY"), "POST /sign", body))
	}
	answer := must(http.DefaultClient.Do(request))
	defer answer.Body.Close()
	must(0, json.NewDecoder(answer.Body).Decode(&signed))
	if answer.StatusCode != http.StatusOK {
		log.Fatal(signed["error"])
	}
	fmt.Println(signed["signed_transaction"]) // for eth_sendRawTransaction
}
