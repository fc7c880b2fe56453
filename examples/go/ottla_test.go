package shop

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"
)

// Broker has the fields of ottla's ready line.
type Broker struct {
	APIVersion   int
	Brokers      []string
	ControlURL   string
	ControlToken string
	Env          map[string]string
	Error        string
	input        io.Closer
	process      *exec.Cmd
}

// Args are the options of a broker or the arguments of a helper. Use it for nested objects too.
type Args map[string]any

// MarshalJSON keeps the meaning of bytes and durations. By default, the broker would get
// bytes as a base64 string, and would read nanoseconds as milliseconds.
func (args Args) MarshalJSON() ([]byte, error) {
	fields := map[string]any{}
	for name, value := range args {
		fields[name] = value
		switch value := value.(type) {
		case []byte:
			if value != nil {
				fields[name] = map[string][]byte{"$base64": value}
			}
		case time.Duration:
			fields[name] = value.Milliseconds()
		}
	}
	return json.Marshal(fields)
}

// SetUpSuiteBroker runs `ottla start --test`. The broker also exits if this process is killed.
// Under `ottla exec`, it takes the options of that command.
func SetUpSuiteBroker(options Args) (*Broker, error) {
	encoded, err := json.Marshal(options)
	if err != nil {
		return nil, err
	}
	process := exec.Command(cmp.Or(os.Getenv("OTTLA"), "ottla"), "start", "--test", "--runner=go")
	process.Env = append(os.Environ(), "OTTLA_OPTIONS="+string(encoded))
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := process.Start(); err != nil {
		return nil, fmt.Errorf("put ottla on the PATH, or set OTTLA to its path: %w", err)
	}
	broker := &Broker{input: input, process: process}
	if err := json.NewDecoder(output).Decode(broker); err != nil {
		return nil, fmt.Errorf("ottla printed no ready line (%w): %v", err, broker.Stop())
	}
	if broker.Error != "" {
		broker.Stop()
		return nil, fmt.Errorf("ottla could not start: %s", broker.Error)
	}
	if broker.APIVersion != 1 {
		broker.Stop()
		return nil, fmt.Errorf("ottla has API version %d, not 1", broker.APIVersion)
	}
	// Otherwise a service that reads these variables would use the broker of `ottla exec`.
	for name, value := range broker.Env {
		os.Setenv(name, value)
	}
	return broker, nil
}

// Stop stops the broker. It returns an error if the broker has crashed.
func (b *Broker) Stop() error {
	b.input.Close()
	return b.process.Wait()
}

// Use waits until the services are idle, and empties the broker. At the end of the test, it fails
// if an injected fault never hit.
func (b *Broker) Use(t *testing.T) {
	t.Helper()
	b.Call(t, "reset", Args{})
	b.Call(t, "startTest", Args{})
	t.Cleanup(func() {
		defer b.Call(t, "removeFaults", Args{})
		b.Call(t, "checkFaults", Args{})
	})
}

// Call runs a helper and returns its result as JSON. If the helper fails, so does the test.
func (b *Broker) Call(t *testing.T, helper string, args Args) []byte {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", helper, err)
		}
	}
	body, err := json.Marshal(args)
	check(err)
	request, err := http.NewRequest("POST", b.ControlURL+"/"+helper, bytes.NewReader(body))
	check(err)
	request.Header.Set("Authorization", "Bearer "+b.ControlToken)
	// The default transport is not used, because tests often replace it with a mock.
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	check(err)
	defer response.Body.Close()
	result, err := io.ReadAll(response.Body)
	check(err)
	if response.StatusCode != http.StatusOK {
		var failure struct{ Error string }
		check(json.Unmarshal(result, &failure))
		t.Fatalf("%s: %s", helper, failure.Error)
	}
	return result
}
