#!/bin/sh
# The command `concordat` in the image of the Containerfile.
# The kernel's lock on container.lock tells the next container that a killed one is gone. A command that runs beside
# the node does not get that lock, and goes on without it.
exec 9>>/bank/container.lock
flock -n 9
export CONCORDAT_FLOCK_FD=9
# With exec, and without npx, the node receives the stop signal.
exec node /opt/concordat/node_modules/concordat/dist/cli/main.js "$@"
