package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"

	examples "example.com/billing"
)

var snippets = map[string]func(context.Context, []string, examples.Handler) error{
	"franz.go":   examples.RunFranzGo,
	"kafkago.go": examples.RunKafkaGo,
	"sarama.go":  examples.RunSarama,
}

// Runs a snippet of docs/guides/clients.md. clients/orders.ts describes the orders.
func snippet(ctx context.Context, service request) error {
	run := snippets[filepath.Base(service.Options.File)]
	return run(ctx, strings.Split(service.Options.Servers, ","), handle)
}

func handle(value []byte, send examples.Sender) error {
	var order struct {
		Steps []struct {
			Topic, File string
			SleepMs     int
		}
	}
	if err := json.Unmarshal(value, &order); err != nil {
		return err
	}
	for _, step := range order.Steps {
		var err error
		switch {
		case step.Topic != "":
			err = send(step.Topic, value)
		case step.File != "":
			err = os.WriteFile(step.File, nil, 0o600)
		default:
			time.Sleep(time.Duration(step.SleepMs) * time.Millisecond)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
