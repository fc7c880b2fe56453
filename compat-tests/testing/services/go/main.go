// The host for Go. See ../README.md.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

type request struct {
	ID      int
	Command string
	Name    string
	Options struct {
		Servers, Group, Variant, File string
		ShortIntervals                bool
	}
}

var services = map[string]func(context.Context, request) error{"snippet": snippet, "billing": billing}

func main() {
	stops := map[int]context.CancelFunc{}
	fmt.Println("0 ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var service request
		if err := json.Unmarshal(lines.Bytes(), &service); err != nil {
			log.Fatal(err)
		}
		switch service.Command {
		case "run":
			ctx, stop := context.WithCancel(context.Background())
			stops[service.ID] = stop
			go func() {
				if err := services[service.Name](ctx, service); ctx.Err() == nil {
					fmt.Println(service.ID, "failed", err)
				}
				fmt.Println(service.ID, "exited")
			}()
		case "stop":
			stops[service.ID]()
		default:
			log.Fatal("unsupported command: ", service.Command)
		}
	}
}

// See guarantees/cases.ts.
func billing(ctx context.Context, service request) error {
	options := service.Options
	brokers := strings.Split(options.Servers, ",")
	config := kafka.ReaderConfig{Brokers: brokers, GroupID: options.Group, Topic: "orders"}
	if options.ShortIntervals {
		config.HeartbeatInterval = 200 * time.Millisecond
	}
	if strings.HasSuffix(options.Variant, "commit-interval") {
		config.CommitInterval = time.Second
	}
	reader := kafka.NewReader(config)
	defer reader.Close()
	writer := kafka.Writer{
		Addr:         kafka.TCP(brokers...),
		Topic:        "invoices",
		BatchSize:    1,
		RequiredAcks: kafka.RequireAll,
	}
	defer writer.Close()
	commitsFirst := strings.HasPrefix(options.Variant, "read-message")
	next := reader.FetchMessage
	if commitsFirst {
		next = reader.ReadMessage
	}
	fmt.Println(service.ID, "started")
	for {
		order, err := next(ctx)
		if err != nil {
			return err
		}
		invoice := kafka.Message{Key: order.Key, Value: order.Value}
		if err := writer.WriteMessages(ctx, invoice); err != nil {
			return err
		}
		if commitsFirst {
			continue
		}
		if err := reader.CommitMessages(ctx, order); err != nil {
			return err
		}
	}
}
