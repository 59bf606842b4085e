/* program: see program.h */
#include "cmd/kv-redis/commands/script/program.h"
#include "cmd/kv-redis/commands/script/api.h"
#include "cmd/kv-redis/commands/script/convert.h"
#include "cmd/kv-redis/commands/script/library.h"
#include "cmd/kv-redis/commands/script/refusal.h"
#include "cmd/kv-redis/commands/script/sandbox.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/commands/script/shebang.h"

/* The stack of an image. */
enum { ERROR_HANDLER = 1, SCRIPT_FUNCTION };

/* All images derive from `libraries`, so the state has this address in each. */
static lua_State *state;
static struct heap_image *libraries;

/* Where the running script has raised its error. */
static lua_Debug error_place;

/* Pops the value.  A script cannot create a global. */
static void set_global(lua_State *lua, const char *name)
{
	lua_pushstring(lua, name);
	lua_insert(lua, -2);
	lua_rawset(lua, LUA_GLOBALSINDEX);
}

/* An error from a run with misses means nothing, because the script has seen keys as missing that may exist. */
static bool run_limited(struct call *c, void (*function)(void *), void *argument)
{
	struct script_progress *progress = &c->scripts->progress;
	const char *error = sandbox_run(function, argument, progress_remaining_ticks(progress), &progress->ticks);

	if (error && !c->view->misses)
		progress->abort = error;
	return !error;
}

/* --- Errors --- */

/* Leaves the error unchanged, and records the line of the function that has raised it, or of its caller. */
static int locate_error(lua_State *lua)
{
	for (int level = 1; level <= 2; level++) {
		if (!lua_getstack(lua, level, &error_place) || !lua_getinfo(lua, "Sl", &error_place))
			error_place.source = nullptr;
		else if (strcmp(error_place.what, "C"))
			break;
	}
	return 1;
}

static void push_error_text(lua_State *lua)
{
	if (lua_istable(lua, -1) && convert_get_field(lua, "err", LUA_TSTRING))
		return;
	if (lua_isstring(lua, -1))
		lua_pushfstring(lua, "ERR %s", lua_tostring(lua, -1));
	else if (lua_isboolean(lua, -1))
		lua_pushstring(lua, lua_toboolean(lua, -1) ? "ERR true" : "ERR false");
	else
		lua_pushstring(lua, lua_isnil(lua, -1) ? "ERR nil" : "ERR unknown error");
}

/* Pushes the result for the error on top of the stack. */
static void push_error_result(lua_State *lua, const struct program *program)
{
	push_error_text(lua);
	if (error_place.source)
		lua_pushfstring(lua, "%s script: %s, on %s:%d.", lua_tostring(lua, -1), program->digest.hex,
				error_place.source, error_place.currentline);
	convert_wrap(lua, "err");
}

/* --- Compiling --- */

struct compilation {
	struct wire_text source;
	const char *error;              /* in the Lua state */
};

static void open_libraries(void)
{
	state = lua_newstate(sandbox_allocate, nullptr);
	lua_gc(state, LUA_GCSTOP, 0);
	library_open(state);
	api_open(state);
	set_global(state, "redis");
	lua_pushcfunction(state, locate_error);
	sandbox_defer();
	libraries = heap_save();
	sandbox_resume();
}

static void compile(void *argument)
{
	struct compilation *c = argument;

	if (!libraries)
		open_libraries();
	if (c->source.len && *c->source.p == LUA_SIGNATURE[0])
		c->error = "user_script:1: bytecode is not allowed";
	else if (luaL_loadbuffer(state, c->source.p, c->source.len, "@user_script"))
		c->error = lua_tostring(state, -1);
	else
		lua_gc(state, LUA_GCCOLLECT, 0);        /* restarts the collector, which a short run then never needs */
}

bool program_compile(struct program *program, struct call *c, struct wire_text source)
{
	struct compilation compilation = { .source = source };

	if (source.len > REDIS_VALUE_BYTES_MAX) {
		call_refuse(c, "script exceeds maximum allowed size (%d MiB)", REDIS_VALUE_BYTES_MAX >> 20);
		return false;
	}
	if (!shebang_parse(&compilation.source, &program->access, c->out))
		return false;
	heap_reset(libraries, HEAP_BUILD);
	if (!run_limited(c, compile, &compilation))
		return false;
	if (compilation.error) {
		resp_put_error(c->out, "ERR Error compiling script (new function): %s", compilation.error);
		return false;
	}
	program->image = heap_save();
	return true;
}

/* --- Running --- */

struct execution {
	const struct program *program;
	struct call *call;
};

static void set_array(const char *name, const struct wire_text *elements, size_t count)
{
	lua_createtable(state, (int)count, 0);
	for (size_t i = 0; i < count; i++) {
		lua_pushlstring(state, elements[i].p, elements[i].len);
		lua_rawseti(state, -2, (int)i + 1);
	}
	set_global(state, name);
}

static void execute(void *argument)
{
	const struct execution *e = argument;
	struct call *c = e->call;
	size_t keys = call_script_keys(c->argv, c->argc), first_argument = CALL_SCRIPT_FIRST_KEY + keys;
	bool has_failed;

	refusal_begin(c);
	api_begin(c, !(c->command->flags & CALL_WRITES) || e->program->access == PROGRAM_NO_WRITES);
	set_array("KEYS", c->argv + CALL_SCRIPT_FIRST_KEY, keys);
	set_array("ARGV", c->argv + first_argument, c->argc - first_argument);
	error_place.source = nullptr;
	/* The copy on the stack keeps the name of the source, to which `error_place` points. */
	lua_pushvalue(state, SCRIPT_FUNCTION);
	has_failed = lua_pcall(state, 0, 1, ERROR_HANDLER);
	if (has_failed)
		push_error_result(state, e->program);
	refusal_check_result(state, has_failed);
	convert_to_reply(state, c, api_protocol());
}

void program_run(const struct program *program, struct call *c, uint64_t seed)
{
	size_t misses = c->view->misses;

	if (program->access == PROGRAM_WRITES && !(c->command->flags & CALL_WRITES)) {
		resp_put_error(c->out, "ERR Can not execute a script with write flag using *_ro command.");
		return;
	}
	heap_reset(program->image, HEAP_RUN);
	library_seed(seed);
	c->view->copies_values = true;
	run_limited(c, execute, &(struct execution){ program, c });
	c->view->copies_values = false;
	api_end();
	heap_reset(nullptr, HEAP_RUN);
	if (c->view->misses > misses)
		progress_note_miss(&c->scripts->progress, !misses);
}
