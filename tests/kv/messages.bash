# shellcheck shell=bash disable=SC2034
# Parts of kv's messages that several suites expect.

no_server="; no server listens there: check the address, and the server's standard error"
