package cli

import (
	"fmt"
	"io"
	"strings"

	kubejson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/util/jsonpath"
)

// JSONPathFormat is the form of -o that prints parts of the JSON output, with a
// template as in https://kubernetes.io/docs/reference/kubectl/jsonpath/.
const JSONPathFormat = "jsonpath=TEMPLATE"

// parseJSONPath returns a template for one use, since a range changes it. As in
// kubectl a missing field prints nothing, because empty fields are left out.
func parseJSONPath(template string) (*jsonpath.JSONPath, error) {
	if !strings.Contains(template, "{") {
		return nil, UsageError(fmt.Errorf("-o jsonpath=%s has no expression in braces, such as '{[0].candidate}'", template))
	}
	path := jsonpath.New("output").AllowMissingKeys(true)
	if err := path.Parse(template); err != nil {
		return nil, UsageError(fmt.Errorf("-o jsonpath: %w", err))
	}
	return path, nil
}

// writeJSONPath applies a template to a JSON text.
func writeJSONPath(out io.Writer, template string, text []byte) error {
	path, err := parseJSONPath(template)
	if err != nil {
		return err
	}
	var value any
	if err := kubejson.Unmarshal(text, &value); err != nil { // it keeps integers, which a float would print as 1e+06
		return fmt.Errorf("read JSON: %w", err)
	}

	var result strings.Builder
	if err := path.Execute(&result, value); err != nil {
		return UsageError(fmt.Errorf("-o jsonpath: %w; -o json shows what the template is applied to", err))
	}
	if _, err := io.WriteString(out, strings.Map(HideControl, result.String())); err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	return nil
}
