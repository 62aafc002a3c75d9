// Command mutants tells whether the tests notice a broken condition.
//
//	mutants [-seed N] [-sample N] [-only REGEXP] GREMLINS [AREA...]
//
// It runs in the root of the repository. GREMLINS is the program of that mutation
// tester, which finds the operators to change. This command adds the mutants that
// switch off one condition. It also runs the tests, because gremlins would compile
// them anew for each mutant.
package main

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

const goal = 95 // percent of the mutants that change behavior

//go:embed equivalent.txt
var equivalent string

// area is a part of a package, with those of its tests that must guard it.
type area struct {
	name, dir    string
	files, tests string // regular expressions
}

// areas names only quick tests. It leaves out the pinned hashes, which show a change but not the promise that it breaks.
func areas() []area {
	return []area{
		{"order", "view", `^(termorder|grant|claims|packedclaim|earlyconfirm)\.go$`,
			`Stories/^(order-|order$|terms|confirms)|LimitOf|OlderRules|LateReports|RepeatedGrant|Evidence|ReleasedFold`},
		{"yields", "view", `^(yields|yieldlimit)\.go$`, `Stories/^(yields|orders|silence|managed|decisions)|IgnoredYield|MustYield|YieldR|YieldWaits`},
		{"elections", "view", `^elections\.go$`, `Stories/managed|ElectedSession|^TestElection|FirstElection|LockDelay`},
		{"silence", "view", `^silentleader\.go$`, `Stories/silence|Silen|DeathDuring`},
		{"tracker", "internal/tracker", `\.go$`, `.`},
		{"writer", "projector", `^(writer|backoff)\.go$`,
			`Push|Writ|Retr|Backoff|Object|Rejected|Drift|TakeoverVerif|Compared|ReadBack|Superseded|Bucket|EarlierTakeover`},
		{"comparisons", "projector", `^reconcile\.go$`, `Comparison|EmptyBackend|RaisesAnAlert|AreCompared`},
		{"reports", "internal/service/campaign", `^report_(events|decide)\.go$`, `LockStories|TwoHolders`},
	}
}

// testDir returns the package of the tests. The services are tested through their routes.
func (a area) testDir() string {
	if strings.HasPrefix(a.dir, "internal/service/") {
		return "internal/server"
	}
	return a.dir
}

type options struct {
	gremlins     string
	seed, sample int
	only         regexp.Regexp
}

func main() {
	var o options
	flag.IntVar(&o.seed, "seed", 1, "chooses the sample")
	flag.IntVar(&o.sample, "sample", 1000, "the most mutants of each area")
	flag.TextVar(&o.only, "only", regexp.MustCompile(""), "take only mutants whose names match")
	flag.Parse()
	o.gremlins = flag.Arg(0)

	var err error
	for _, a := range areas() {
		if flag.NArg() < 2 || slices.Contains(flag.Args(), a.name) {
			err = errors.Join(err, a.check(context.Background(), &o))
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// check prints the survivors of a sample, and fails if they are too many.
func (a area) check(ctx context.Context, o *options) error {
	tmp, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()

	all, err := a.findMutants(ctx, o.gremlins, tmp)
	sample := o.choose(all)
	if err != nil || len(sample) == 0 {
		return err
	}
	if err := a.build(ctx, all, tmp); err != nil {
		return err
	}
	if err := a.test(ctx, 0, tmp); err != nil {
		return fmt.Errorf("test %s without a mutant: %w", a.name, err)
	}
	var caught, same, survived int
	for _, m := range sample {
		switch {
		case strings.Contains(equivalent, "\n"+m.name+"\n"):
			same++
		case a.test(ctx, m.id, tmp) != nil:
			caught++
		default:
			survived++
			fmt.Printf("line %d of %s\n", m.start.Line, m.name)
		}
	}
	fmt.Printf("%s: %d of %d mutants, %d caught, %d equivalent, %d survived\n", a.name, len(sample), len(all), caught, same, survived)
	if 100*caught < goal*(caught+survived) {
		return fmt.Errorf("%s: less than %d %% were caught; add tests, or reasons to tools/mutants/equivalent.txt", a.name, goal)
	}
	return nil
}

// choose draws by the hashes of the names, so that a sample outlasts changes of other code.
func (o *options) choose(all []mutant) []mutant {
	lot := func(m mutant) []byte { return new(sha256.Sum256(fmt.Append(nil, o.seed, m.name)))[:] }
	sample := slices.DeleteFunc(slices.Clone(all), func(m mutant) bool { return !o.only.MatchString(m.name) })
	slices.SortFunc(sample, func(a, b mutant) int { return slices.Compare(lot(a), lot(b)) })
	sample = sample[:max(min(len(sample), o.sample), 0)]
	slices.SortFunc(sample, func(a, b mutant) int { return a.id - b.id })
	return sample
}
