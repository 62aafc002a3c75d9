package server

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"
)

//go:embed assets
var assets embed.FS

// page is the web page at /. Its scripts make the views in the browser, and
// follow the journal. Without scripts it has the views as tables.
type page struct {
	template *template.Template
	scripts  []string // preloaded, to save a round trip for each level of imports
}

func newPage() (*page, error) {
	// These would break a line, hide, or reverse other text.
	controls := regexp.MustCompile(`[\p{Cc}\x{2028}-\x{202e}\x{2066}-\x{2069}]`)
	escape := func(c string) string { return strings.Trim(strconv.QuoteToASCII(c), `"`) }
	t, err := template.New("page.html").Funcs(template.FuncMap{
		"text": func(s string) string { return controls.ReplaceAllStringFunc(s, escape) },
		"time": func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") },
	}).ParseFS(assets, "assets/*.html")
	if err != nil {
		return nil, fmt.Errorf("parse the templates of the web page: %w", err)
	}
	scripts, err := fs.Glob(assets, "assets/*.js")
	if err != nil {
		return nil, fmt.Errorf("list the scripts of the web page: %w", err)
	}
	return &page{t, scripts}, nil
}

// contentPolicy lets the page load only the server's own script, style and
// image.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; " +
	"base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

// index serves GET /, the web page. A problem with the tables is a part of the
// page, so that its scripts load and can wait for the end of an outage.
func (s *Server) index(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	maps.DeleteFunc(query, func(_ string, values []string) bool { return values[0] == "" }) // from forms
	after, err := parseGroupsPlace(query)
	if err != nil {
		return err
	}
	data := pageData{Query: query, Scripts: s.page.scripts, Title: "Leaders"}
	m, err := s.requestedView(r.Context(), query)
	if err != nil {
		data.Stale, m = toProblem(r.Context(), s.log, err).Detail, s.currentView()
		query.Del("at")
	}
	scope := groupsScope{group: query.Get("group"), component: query.Get("component"), after: after, limit: maxPageGroups}
	if err := s.fillTables(r, m, scope, &data); err != nil {
		data.Problem = toProblem(r.Context(), s.log, err).Detail
	}
	var b bytes.Buffer
	if err := s.page.template.Execute(&b, &data); err != nil {
		return fmt.Errorf("render the web page: %w", err)
	}
	setPageHeaders(w, "text/html; charset=utf-8")
	_, _ = w.Write(b.Bytes())
	return nil
}

func setPageHeaders(w http.ResponseWriter, contentType string) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache")
}

// asset serves GET /assets/{name}, the files of the web page.
func (s *Server) asset(w http.ResponseWriter, r *http.Request) error {
	types := map[string]string{".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml"}
	name := r.PathValue("name")
	contentType := types[path.Ext(name)]
	text, err := assets.ReadFile("assets/" + name)
	if err != nil || contentType == "" {
		return newProblem(http.StatusNotFound, "no-route", "there is no such asset")
	}
	setPageHeaders(w, contentType)
	_, _ = w.Write(text)
	return nil
}

// openAPI serves GET /openapi.json.
func (s *Server) openAPI(w http.ResponseWriter, _ *http.Request) error {
	text, err := assets.ReadFile("assets/openapi.json")
	if err != nil {
		return fmt.Errorf("read openapi.json: %w", err)
	}
	setPageHeaders(w, "application/json")
	_, _ = w.Write(text)
	return nil
}
