# What review would say otherwise. A finding is mended or, where the rule is wrong in one place, silenced there
# with `//nolint:NAME // why`; where it is wrong everywhere, it is changed here.
version: "2"

run:
  build-tags: [release]
  allow-serial-runners: true # one waits for the other

linters:
  default: none
  enable:
    # mistakes
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - fatcontext
    - govet
    - ineffassign
    - makezero
    - nilerr
    - noctx
    - predeclared
    - reassign
    - staticcheck
    - unparam
    - unused
    - wastedassign
    # what this project does not do
    - depguard
    - forbidigo
    - gochecknoglobals
    - gochecknoinits
    - nolintlint
    # shape
    - funlen
    - gocritic
    - intrange
    - lll
    - misspell
    - nestif
    - revive
    - sloglint
    - unconvert
    - usestdlibvars
    # tests
    - testifylint
    - thelper
    - usetesting

  settings:
    depguard:
      rules:
        # journal <- view <- projector <- adapters, server <- cmd. What is not named is allowed, so that the lists stay
        # short: each says what would turn an arrow round.
        pure:
          files: &pure
            - "**/journal/*.go"
            - "**/policy/*.go"
            - "**/view/*.go"
            - "**/replay/seal/*.go"
            - "!$test"
          deny:
            - {pkg: os, desc: no I/O here}
            - {pkg: io/fs, desc: no I/O here}
            - {pkg: net, desc: no I/O here}
            - {pkg: log, desc: no logs in the pure core}
            - {pkg: math/rand, desc: the same records give the same view}
            - {pkg: crypto/rand, desc: the same records give the same view}
            - {pkg: github.com/nats-io, desc: where events are stored is the business of a Log}
            - {pkg: k8s.io, desc: backends are the adapters' business}
        events:
          files: ["**/journal/*.go", "**/policy/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/view, desc: events do not depend on views}
            - {pkg: github.com/leadership-journal/journald/projector, desc: events do not depend on the projector}
        view:
          files: ["**/view/*.go"]
          deny:
            - {pkg: github.com/leadership-journal/journald/projector, desc: the view does not depend on the projector}
            - {pkg: github.com/leadership-journal/journald/journal/natslog, desc: the view does not depend on the log}
            - {pkg: github.com/leadership-journal/journald/journal/stream, desc: the view does not depend on the log}
        stream:
          files: ["**/journal/natslog/*.go", "**/journal/stream/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/view, desc: the log does not depend on views}
            - {pkg: github.com/leadership-journal/journald/projector, desc: the log does not depend on the projector}
        projector:
          files: ["**/projector/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/adapters, desc: the projector does not know which backends exist}
            - {pkg: github.com/leadership-journal/journald/server, desc: the projector does not know who asks}
            - {pkg: github.com/leadership-journal/journald/journal/natslog, desc: the projector has a journal.Log}
            - {pkg: github.com/leadership-journal/journald/journal/stream, desc: the projector has a journal.Log}
            - {pkg: github.com/nats-io, desc: the projector has a journal.Log}
            - {pkg: k8s.io, desc: backends are the adapters' business}
        adapters:
          files: ["**/adapters/**/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/adapters, desc: adapters do not know each other}
            - {pkg: github.com/leadership-journal/journald/view, desc: adapters are given documents}
            - {pkg: github.com/leadership-journal/journald/server, desc: adapters do not know who asks}
            - {pkg: github.com/leadership-journal/journald/journal/natslog, desc: adapters do not read the journal}
            - {pkg: github.com/leadership-journal/journald/journal/stream, desc: adapters do not read the journal}
        server:
          files: ["**/server/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/adapters, desc: the server does not know which backends exist}
            - {pkg: github.com/nats-io, desc: the server has a journal.Log}
            - {pkg: k8s.io, desc: backends are the adapters' business}
        simulation:
          files: ["**/scenario/*.go", "!$test"]
          deny:
            - {pkg: github.com/leadership-journal/journald/adapters, desc: real backends come through scenario.Backend}
            - {pkg: github.com/leadership-journal/journald/server, desc: scenarios have no server}
        production:
          files: ["$all", "!$test", "!**/internal/testenv/**", "!**/conformance/**", "!**/observertest/**"]
          deny:
            - {pkg: github.com/leadership-journal/journald/internal/testenv, desc: real systems are for tests}
            - {pkg: testing, desc: for tests}
            - {pkg: github.com/stretchr/testify, desc: for tests}
        everywhere:
          files: ["$all"]
          deny:
            - {pkg: github.com/stretchr/testify/assert, desc: "a test that goes on after it has failed tells lies: require"}
            - {pkg: github.com/stretchr/testify/mock, desc: "real things, or a small fake"}
            - {pkg: github.com/stretchr/testify/suite, desc: plain functions}
            - {pkg: github.com/pkg/errors, desc: fmt.Errorf with %w}
            - {pkg: gopkg.in/yaml, desc: "sigs.k8s.io/yaml, which refuses unknown keys"}
            - {pkg: math/rand$, desc: math/rand/v2}
    errcheck:
      exclude-functions: # where there is nobody to tell, and nothing that depends on it
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (io.ReadCloser).Close
    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^time\.(Now|Since|Until)$', msg: "a pure package: time comes with the record"}
        - {pattern: '^time\.Sleep$', msg: "wait for what is waited for: a channel, a condition, synctest, a timer with a context"}
        - {pattern: '^context\.(Background|TODO)$', msg: a context comes from the caller}
        - {pattern: '^(fmt\.Print(|f|ln)|print|println)$', msg: a library does not write to standard output}
        - {pattern: '^slog\.(Default|SetDefault|Debug|Info|Warn|Error)(Context)?$', msg: the logger is handed in}
        - {pattern: '^os\.Exit$', msg: only main ends the process}
        - {pattern: '^(testing|testing\.[A-Za-z]+|t|b|f|tb)\.(Skip|Skipf|SkipNow|Short)$', msg: what is missing fails with the command that installs it}
    funlen:
      lines: 80
      statements: -1
      ignore-comments: true
    gocritic:
      enabled-tags: [diagnostic]
      enabled-checks: [nestingReduce, typeUnparen, unnecessaryBlock, yodaStyleExpr]
      disabled-checks: [deferInLoop, evalOrder, ifElseChain]
    govet:
      enable-all: true
      disable: [fieldalignment, shadow]
    lll:
      line-length: 140
    misspell:
      locale: US
    nestif:
      min-complexity: 6
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - {name: argument-limit, arguments: [5]}
        - {name: blank-imports}
        - {name: context-as-argument}
        - {name: datarace}
        - {name: dot-imports}
        - {name: early-return}
        - {name: error-naming}
        - {name: error-strings}
        - {name: exported}
        - {name: indent-error-flow}
        - {name: package-comments}
        - {name: range-val-address}
        - {name: receiver-naming}
        - {name: superfluous-else}
        - {name: time-naming}
        - {name: unexported-return}
        - {name: waitgroup-by-value}
    sloglint:
      attr-only: false
      kv-only: false
      no-mixed-args: true
      no-global: all
      static-msg: true
      key-naming-case: camel
    staticcheck:
      checks: [all, -ST1000, -ST1003, -QF1001, -QF1008] # package comments are revive's
    testifylint:
      enable-all: true
      disable: [encoded-compare, require-error, suite-thelper] # what is written is compared byte by byte
    thelper:
      test: {first: false, name: false, begin: false}
      fuzz: {first: false, name: false, begin: false}
      benchmark: {first: false, name: false, begin: false}
      tb: {begin: false}
    unparam:
      check-exported: false
    usetesting:
      context-background: true
      os-setenv: true
      os-temp-dir: true

  exclusions:
    rules:
      # Each pattern of forbidigo holds in its own places.
      - {linters: [forbidigo], text: "time comes with the record", path-except: '^(journal|policy|view)/[^/]+\.go$'}
      - {linters: [forbidigo], text: "time comes with the record", path: '_test\.go$'}
      - {linters: [forbidigo], text: "wait for what is waited for", path-except: '_test\.go$'}
      - {linters: [forbidigo], text: "a context comes from the caller", path: '(^|/)cmd/|^internal/testenv/|_test\.go$'}
      - {linters: [forbidigo], text: "does not write to standard output", path: '(^|/)cmd/'}
      - {linters: [forbidigo], text: "only main ends the process", path: '(^|/)cmd/|_test\.go$'}
      # A command's exported names are nobody's.
      - {linters: [revive], text: "^exported:", path: '(^|/)cmd/'}
      # One line for each kind of event: the interface says what it is.
      - {linters: [revive], text: 'method \w+\.Kind should have comment', path: ^journal/rules\.go$}
      # Tables and fixtures are as long as they are, and misspell on purpose; helpers take what reads best.
      - {linters: [funlen, gochecknoglobals, lll, misspell, noctx, unparam], path: '_test\.go$'}
      - {linters: [noctx], path: ^internal/testenv/}

formatters:
  enable: [gofmt, goimports]
  settings:
    goimports:
      local-prefixes: [github.com/leadership-journal/journald]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false
