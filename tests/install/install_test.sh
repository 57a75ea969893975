#!/usr/bin/env bash
# find_package(faultline) works from the package: packs this build, unpacks it, and builds and runs ten lines against it.
# usage: install_test.sh BUILD_DIR CONSUMER_DIR CXX_FLAGS
set -euo pipefail
build=$1 consumer=$2 flags=$3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cpack --config "$build/CPackConfig.cmake" -B "$scratch"
package=$(echo "$scratch"/faultline_*_"$(dpkg --print-architecture)".deb)
dpkg-deb -x "$package" "$scratch/prefix"
for file in bin/{faultline,faultline-full,raftd,faultline-agent,faultline-nights} share/{man/man1/faultline.1,bash-completion/completions/faultline}; do
  test -s "$scratch/prefix/usr/$file"
done
# A check loads no library of the network, and every other subcommand works through the same name, or a link to it.
installed=$scratch/prefix/usr/bin/faultline
[[ $(ldd "$installed") != *libssh* && $(ldd "$installed") != *libcrypto* ]]
# The programs find a C++ library that has all that they need, in the package or in the system's own directory.
for program in "$installed" "$installed-full"; do
  [[ $(ldd "$program" | grep -F libstdc++) =~ "=> "("$scratch/prefix/"|(/usr)?/lib/[^/]+/libstdc) ]]
done
ln -s "$installed" "$scratch/linked"
"$scratch/linked" run --nemesis none --time-limit 2s --out "$scratch/runs" >"$scratch/log"
grep -F "$scratch/linked " "$scratch/log"
"$installed" check "$scratch/runs/latest"
"$consumer/../../readme/links.py" "$scratch/prefix/usr/share/doc/faultline"
# Nothing runs when it is installed, and no server comes with it.
[ "$(dpkg-deb --ctrl-tarfile "$package" | tar -t | sort | xargs)" = "./control ./md5sums" ]
[[ $(dpkg-deb -f "$package" Depends Recommends) != *server* && $(dpkg-deb -f "$package" Depends) == *libssh* ]]
cmake -S "$consumer" -B "$scratch/build" -G Ninja -DCMAKE_PREFIX_PATH="$scratch/prefix/usr" -DCMAKE_CXX_FLAGS="$flags" >"$scratch/log" 2>&1 ||
  { cat "$scratch/log"; exit 1; }
cmake --build "$scratch/build" >"$scratch/log" 2>&1 || { cat "$scratch/log"; exit 1; }
"$scratch/build/consumer"

# The commands of docs/simulation/your-protocol.md work on a copy of the installed example, and the example's own tests pass.
cp -r "$scratch/prefix/usr/share/faultline/mycore" "$scratch/core"
cd "$scratch/core"
CMAKE_PREFIX_PATH=$scratch/prefix/usr CXXFLAGS="$flags -O0" "$consumer/../../readme/commands.py" "$scratch/prefix/usr/share/doc/faultline/docs/simulation/your-protocol.md"
ctest --test-dir build --output-on-failure --no-tests=error
