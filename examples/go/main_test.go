package shop

import (
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestMain runs the tests of this package inside `ottla exec`, unless they already are.
func TestMain(m *testing.M) {
	if os.Getenv("OTTLA_URL") != "" {
		os.Exit(m.Run())
	}
	tests := exec.Command("npx", append([]string{"--no", "--", "ottla", "exec", "--topics", "orders", "--"}, os.Args...)...)
	tests.Stdout, tests.Stderr = os.Stdout, os.Stderr
	if err := tests.Run(); err != nil {
		log.Fatal(err)
	}
}

// ottla calls a test helper. Its arguments and its result are JSON.
func ottla(t *testing.T, method, arguments string) []byte {
	t.Helper()
	request, _ := http.NewRequest("POST", os.Getenv("OTTLA_URL")+"/"+method, strings.NewReader(arguments))
	request.Header.Set("Authorization", "Bearer "+os.Getenv("OTTLA_TOKEN"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	result, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(method, string(result), err)
	}
	return result
}
