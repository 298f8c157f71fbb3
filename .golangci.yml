# golangci-lint v2; "make lint" runs the version pinned in the Makefile.
version: "2"

run:
  timeout: 15m
  build-tags: [browser, conformance, kubernetes]

linters:
  default: none
  enable:
    - copyloopvar
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - funlen
    - gocritic
    - govet
    - ineffassign
    - lll
    - misspell
    - nilerr
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - wastedassign

  settings:
    # TestLayers in cmd/kraftctl checks the order of the packages. These rules deny particular imports.
    depguard:
      rules:
        # The library returns facts and typed errors. The layers above add hints and exit codes.
        library:
          list-mode: lax
          files:
            - "${base-path}/clusterid/**"
            - "${base-path}/metaprops/**"
            - "${base-path}/kraft/**"
            - "!$test"
          deny:
            - { pkg: github.com/kraftctl/kraftctl/internal/fault, desc: &facts "the library returns facts; its callers add hints, fixes and exit codes" }
            - { pkg: github.com/kraftctl/kraftctl/internal/finding, desc: *facts }
            - { pkg: github.com/kraftctl/kraftctl/internal/risky, desc: *facts }
        # A check is a pure function of the facts that package collect has gathered.
        pure:
          list-mode: lax
          files: ["${base-path}/diagnose/**", "!$test"]
          deny:
            - { pkg: os, desc: &noIO "checks perform no I/O; add a fact to package collect" }
            - { pkg: io, desc: *noIO }
            - { pkg: syscall, desc: *noIO }
            - { pkg: golang.org/x/sys, desc: *noIO }
            - { pkg: net$, desc: *noIO }
            - { pkg: net/http, desc: *noIO }
            - { pkg: crypto/tls, desc: *noIO }
            - { pkg: context, desc: *noIO }
            - { pkg: github.com/twmb, desc: *noIO }
            - { pkg: github.com/kraftctl/kraftctl/access/source$, desc: *noIO }
            - { pkg: github.com/kraftctl/kraftctl/internal/archive, desc: *noIO }
            - { pkg: github.com/kraftctl/kraftctl/internal/fsx, desc: *noIO }
            - { pkg: github.com/kraftctl/kraftctl/internal/inputfs, desc: *noIO }
            - { pkg: github.com/kraftctl/kraftctl/internal/stage, desc: *noIO }
        # These stages of the linter work only on the sources that package find has read.
        stages:
          list-mode: lax
          files:
            - "${base-path}/validate/model/**"
            - "${base-path}/validate/rules/**"
            - "${base-path}/validate/internal/**"
            - "!$test"
          deny:
            - { pkg: os, desc: &onlyFind "this stage performs no I/O; read the file in package find" }
            - { pkg: io, desc: *onlyFind }
            - { pkg: net$, desc: *onlyFind }
            - { pkg: net/http, desc: *onlyFind }
            - { pkg: github.com/kraftctl/kraftctl/internal/inputfs, desc: *onlyFind }
        # The stages of the linter are in lower layers than format and inspect, so TestLayers allows these imports.
        jobs:
          list-mode: lax
          files: ["${base-path}/format/**", "${base-path}/inspect/**", "!$test"]
          deny:
            - { pkg: github.com/kraftctl/kraftctl/validate, desc: "format, inspect and validate never import each other" }
        # Outside cmd, only the packages below source use programs, such as the ssh and kubectl of the user.
        processes:
          list-mode: lax
          files: ["!${base-path}/cmd/**", "!${base-path}/access/source/*/**", "!${base-path}/testkit/browser/**", "!${base-path}/testkit/kdc/**", "!${base-path}/testkit/peakmemory/**", "!${base-path}/testkit/shells/**", "!${base-path}/conformance/**", "!$test"]
          deny:
            - { pkg: os/exec, desc: "only cmd and the packages below source use other programs" }
        # Packages outside cmd do not parse flags or create their own randomness.
        packages:
          list-mode: lax
          files: ["!${base-path}/cmd/**", "!${base-path}/testkit/golden/**", "!${base-path}/testkit/seeded/**", "!${base-path}/conformance/**", "!$test"]
          deny:
            - { pkg: flag, desc: "flags belong to cmd" }
            - { pkg: log$, desc: "packages never print; return an error or a value" }
            - { pkg: log/slog, desc: "packages never print; return an error or a value" }
            - { pkg: crypto/rand, desc: "take an io.Reader: randomness is passed in as a value" }
            - { pkg: math/rand$, desc: "take an io.Reader, or a seeded math/rand/v2 generator: randomness is passed in as a value" }
            - { pkg: github.com/spf13, desc: "cobra and pflag belong to cmd" }

    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # These methods record a problem. They return it only so that the caller can add details.
        - (*github.com/kraftctl/kraftctl/kraft/config.checker).fail
        - (*github.com/kraftctl/kraftctl/kraft/config.checker).failAt
        - (*github.com/kraftctl/kraftctl/kraft/config.checker).failInvalid
    forbidigo:
      analyze-types: true
      forbid:
        - { pattern: '^fmt\.Print(f|ln)?$', msg: "packages never print" }
        - { pattern: '^os\.Exit$', msg: "only main exits" }
        - { pattern: '^os\.(Stdin|Stdout|Stderr|Args)$', msg: "streams and arguments are passed in as values" }
        - { pattern: '^os\.(Getenv|LookupEnv|Environ|Setenv)$', msg: "the environment is passed in as a value" }
        - { pattern: '^time\.(Now|Since|Until)$', msg: "the clock is passed in as a value" }
        - { pattern: '^net\.(DefaultResolver|Lookup.*)$', msg: "use the kafka.HostResolver that tests can replace" }
        - { pattern: '^os\.(Open|OpenRoot|OpenInRoot|ReadFile|ReadDir|DirFS)$', msg: "internal/fsx opens files: as root, it reads with the rights of whoever decides what a path leads to" }
        - { pattern: '^os\.(Create|CreateTemp|WriteFile|OpenFile|CopyFS|Rename|Truncate|Remove(All)?|Mkdir(All|Temp)?|Link|Symlink|Chmod|L?[Cc]hown)$', msg: "internal/stage writes files" }
        - { pattern: '^metaprops\.Read$', msg: "it has the permissions of the process; pass the node's disk to format.LoadDirectories" }
        # Only package source classifies arguments. TestOnlySourceRecognizesSchemes covers string matching.
        - { pattern: '^((kafka|kube)\.ParseAddress|transport\.(Parse|Scheme)|kube\.(Scheme|PodSegment))$', msg: "only source parses addresses" }
        - { pattern: '^(inputfs\.(Open|IsPacked)|filekind\.IsNodeConfig)$', msg: "only source recognizes an argument by its content" }
        - { pattern: '^(os\.(Stat|Lstat)|(path|filepath)\.Ext|filepath\.Glob)$', msg: "commands ask source what a path is" }
        - { pattern: '^source\.(Is[A-Z].*|May[A-Z].*|Has[A-Z].*|LooksLikePath|ClassifyPath|Kubernetes\.(Find|Refresh)Workload)$', msg: "commands declare their needs; see source.Needs and source.Requirement" }
        - { pattern: '^zkmigration\.Read(Config)?$', msg: "only collect reads the state of a migration" }
        # The checks need these packages for their types, so depguard cannot deny them.
        - { pattern: '^(kafka\.(Connect|OpenStores)|metalog\.(Open.*|Find)|survey\.Take|filepath\.(Abs|EvalSymlinks|Glob|Walk.*))$', msg: "checks perform no I/O" }
    funlen:
      # Only statements count, so comments and blank lines cost nothing.
      lines: -1
      statements: 60
    lll:
      line-length: 120
      tab-width: 4
    gocritic:
      disabled-checks: [singleCaseSwitch, ifElseChain, mapKey]
    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: exported
          arguments: [disableChecksOnConstants]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      # ST1005 is disabled because many error messages begin with a proper name, such as Kafka.
      checks: [all, -ST1000, -ST1003, -ST1005, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008]

  exclusions:
    generated: lax
    presets: [std-error-handling]
    rules:
      # Commands and conformance tests may print, exit, and read the environment and the clock.
      - path: ^(cmd|conformance)/
        linters: [forbidigo]
        text: never print|only main exits|passed in as
      # This package is the main function of a wrapper process in tests.
      - path: ^testkit/peakmemory/
        linters: [forbidigo]
        text: only main exits|streams and arguments
      # These packages implement the file access rules, or do not touch the user's files.
      - path: ^(cmd/internal/(gen|bench)|conformance|testkit|internal/(fsx|inputfs))/
        linters: [forbidigo]
        text: internal/stage writes files|internal/fsx opens files
      - path: ^(access/source|testkit|conformance|internal|cmd/internal/(gen|bench))/
        linters: [forbidigo]
        text: only source parses|only source recognizes
      # The linter searches directories for configurations, and a migration also accepts those of ZooKeeper mode.
      - path: ^(validate/|access/collect/migration\.go$)
        linters: [forbidigo]
        text: only source recognizes
      # Libraries examine files that are not arguments.
      - path-except: ^cmd/internal/command/
        linters: [forbidigo]
        text: commands ask source|commands declare their needs
      # This file tells a path from a mistyped subcommand, before any command has been selected.
      - path: ^cmd/internal/command/cli/subcommands\.go$
        linters: [forbidigo]
        text: source\.(LooksLikePath|IsRecordFile)
      # This file tells a source from the rest of a password, before any argument can be printed.
      - path: ^cmd/internal/command/cli/secrets\.go$
        linters: [forbidigo]
        text: source\.MayBeSource
      - path: ^access/collect/
        linters: [forbidigo]
        text: only collect reads
      - path-except: ^diagnose/
        linters: [forbidigo]
        text: checks perform no I/O
      - path: _test\.go$
        linters: [forbidigo, funlen, unparam]

formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      module-path: github.com/kraftctl/kraftctl
  exclusions:
    generated: lax

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
