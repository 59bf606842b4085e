#!/usr/bin/env bats
# netfault --hosts --lose-unsynced: the rarer ways to change a file are lost too, or cause a warning.
# bats file_tags=tool:netfault,tool:simtime,tier:rest,unsanitized
# inputs: netfault simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load disk

# mapped_store MIB: the program stores to a flushed file of that size, and prints the first byte after the crash.
mapped_store() {
	crash_at 2s
	node <<-EOF
		f = create("f")
		if restarted: say(os.pread(f, 1, 0)[0])
		else: os.ftruncate(f, $1 << 20); os.sync(); m = mmap.mmap(f, 0); m[0] = 1
	EOF
}

# bats test_tags=long
@test "a store to a mapped file of 20 MiB can be lost" {
	mapped_store 20
	run outcomes --lose-unsynced
	assert_output $'0\n1'
	run ! grep warning log
}

@test "a mapped file above the limit causes a warning" {
	mapped_store 100
	assert_equal "$(results 1 --lose-unsynced)" 1
	grep -q "warning: a power failure of 'n1' keeps what it could lose: stores to a mapped file that is too large" log
}

@test "the warning about a mapped file is printed once for several power failures" {
	crash_at 2s
	crash_at 3s
	node <<<'f = create("f"); os.ftruncate(f, 100 << 20); os.sync(); m = mmap.mmap(f, 0); m[0] += 1; say("stored")'
	assert_equal "$(results 1 --lose-unsynced --twice)" 'stored stored stored'
	assert_equal "$(grep -c 'keeps what it could lose' log)" 1
}

@test "a mode can be lost, and the trace lists that" {
	crash_at 2s
	node <<-'EOF'
		if restarted: say(oct(os.stat("f").st_mode & 0o777))
		else: os.fchmod(create("f"), 0o600); os.sync(); os.chmod("f", 0o640)
	EOF
	for seed in {1..8}; do
		echo "$(results "$seed" --lose-unsynced) $(grep -c '"change":"mode"' trace)"
	done | sort -u >seen
	assert_equal "$(<seen)" $'0o600 1\n0o640 0'
}

@test "a file from O_TMPFILE, one with mode 0, and one in a staged or read-only directory can lose their data" {
	crash_at 2s
	node <<-'EOF'
		names = "linked", "unreadable", "staged/a", "locked/a"
		def is_whole(name): return os.path.exists(name) and open(name).read() == "new"
		if restarted: say(*[name for name in names if not is_whole(name)])
		else:
		    fd = os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o600); os.write(fd, b"new")
		    os.link(f"/proc/self/fd/{fd}", "linked", src_dir_fd=0, follow_symlinks=True)
		    fd = os.open("unreadable", os.O_CREAT | os.O_WRONLY, 0); os.write(fd, b"new"); os.fchmod(fd, 0o600)
		    for name in "new", "locked": os.mkdir(name); os.write(create(name + "/a"), b"new")
		    os.rename("new", "staged"); os.chmod("locked", 0o555); os.fsync(os.open(".", os.O_RDONLY))
	EOF
	assert_equal "$(outcomes --lose-unsynced --disk ext4 | tr ' ' '\n' | sort -u | xargs)" 'linked locked/a staged/a unreadable'
}

# bats test_tags=long
@test "a file that is left with a hard link in another directory can lose its data" {
	crash_at 2s
	node <<-'EOF'
		names = "before", "after"
		if restarted: say(*[name for name in names if open("d/" + name).read() != "new"])
		else:
		    before, after = map(create, names); os.mkdir("d")
		    for name in names: os.link(name, "d/" + name)
		    os.sync(); os.write(before, b"new")
		    for name in names: os.unlink(name)
		    os.fsync(os.open(".", os.O_RDONLY)); os.write(after, b"new")
	EOF
	assert_equal "$(outcomes --lose-unsynced | tr ' ' '\n' | sort -u | xargs)" 'after before'
}
