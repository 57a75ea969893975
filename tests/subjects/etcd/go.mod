// This file only marks the root of the module. The script `build` takes the requirements from versions/.
module etcd-subject
