package druidha_test

import (
	"context"

	"github.com/leadership-journal/journald/internal/testenv/javabuild"
)

const install = "apt-get install -y --no-install-recommends default-jdk-headless maven"

// jars locates the Java code that the nodes run.
type jars struct {
	druid     string // class path of the unmodified Druid release
	extension string // the jar of the extension
}

func findJars(ctx context.Context) (j jars, err error) {
	if j.druid, err = javabuild.Classpath(ctx, "pom.xml", ""); err != nil {
		return j, err
	}
	j.extension, err = javabuild.Plugin(ctx, "../../java", "druid")
	return j, err
}
