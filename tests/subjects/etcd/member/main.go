// An etcd member on the pinned server library. The library's own entry point reads the flags, the environment and the
// configuration file, so the tests meet the same checks of their settings as users do.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	etcdmain.Main(os.Args)
}
