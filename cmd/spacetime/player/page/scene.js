// scene: looks up the state of the run at any step.  html.h describes the data.
/* exported Scene, Fact, Weight, countWhile */
'use strict';

// The same as in scene.h.
const Fact = {
	ROLE: 0, STATUS: 1, CELL: 2, COMMIT: 3, REGISTER: 4, LINK: 5, FAULTS: 6, LAST_COLUMN: 7, ACTIVE_REGISTER: 8, ROLE_VIEW: 9,
	REGISTER_ROLE: 10,
};
const Weight = { MAJOR: 3, CANDIDATE: 4, LEADER: 5 };

const UNKNOWN = { text: [], number: 0, colour: 0, isUnproven: false };
const STEPS_PER_BUCKET = 1024;

// Returns the number of items that pass the test.  They must precede all others.
function countWhile(items, test) {
	let low = 0;
	let high = items.length;
	while (low < high) {
		const middle = (low + high) >>> 1;
		if (test(items[middle])) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

class Scene {
	constructor(data) {
		Object.assign(this, data.settings);
		this.pieces = data.pieces;
		this.steps = data.steps.map(([at, play, weight, caption]) => ({ at, play, weight, caption: this.pieces[caption] }));
		this.last = this.steps.length - 1;
		this.indexFacts(data.facts);
		this.indexTransits(data.transits);
	}

	indexFacts(rows) {
		this.facts = Object.keys(Fact).map(() => []);
		for (const [kind, process, key, from, number, colour, isUnproven, text] of rows) {
			if (!this.facts[kind][process]) {
				this.facts[kind][process] = new Map();
			}
			const histories = this.facts[kind][process];
			if (!histories.has(key)) {
				histories.set(key, []);
			}
			histories.get(key).push({ from, number, colour, isUnproven, text });
		}
	}

	// A bucket lists the transits that overlap its steps, so a frame's cost does not grow with the trace.
	indexTransits(rows) {
		this.buckets = Array.from({ length: Math.floor(this.last / STEPS_PER_BUCKET) + 1 }, () => []);
		this.losses = [];
		for (const [src, dest, sent, end, colour, isHeartbeat, isReply, route, label, loss, bytes, json] of rows) {
			const ended = Math.min(end, this.last);
			const hasFate = end <= this.last;
			const transit = { src, dest, sent, ended, hasFate, colour, isHeartbeat, isReply, route, label, loss, bytes, json };
			for (let i = Math.floor(sent / STEPS_PER_BUCKET); i * STEPS_PER_BUCKET <= ended; i++) {
				this.buckets[i].push(transit);
			}
			if (loss) {
				this.losses.push(transit);
			}
		}
		this.losses.sort((a, b) => a.ended - b.ended);
	}

	messageText(transit) {
		return transit.json.map(piece => this.pieces[piece]).join('');
	}

	has(kind) {
		return this.facts[kind].length > 0;
	}

	history(kind, process = 0, key = 0) {
		const histories = this.facts[kind][process];
		return (histories && histories.get(key)) || [];
	}

	fact(step, kind, process = 0, key = 0) {
		const history = this.history(kind, process, key);
		return history[countWhile(history, fact => fact.from <= step) - 1] || UNKNOWN;
	}

	// A position is a step and a time of the playback, which lies between that step and the next.
	positionOfStep(wanted) {
		const step = Math.max(0, Math.min(wanted, this.last));
		return { step, play: this.steps[step].play, at: this.steps[step].at };
	}

	// `clock` is 'play' for a time of the playback, or 'at' for a time of the run.
	positionOfTime(clock, time) {
		const position = this.positionOfStep(countWhile(this.steps, step => step[clock] <= time) - 1);
		const next = this.steps[position.step + 1];
		if (next && time > position[clock]) {
			const fraction = (time - position[clock]) / (next[clock] - position[clock]);
			position.play += fraction * (next.play - position.play);
			position.at += Math.round(fraction * (next.at - position.at));
		}
		return position;
	}

	// Returns the messages in flight, the one that arrives at this instant, and those that were just lost.
	transitsAt({ step, play }) {
		const isAtStep = play === this.steps[step].play;
		const inFlight = this.buckets[Math.floor(step / STEPS_PER_BUCKET)].filter(
			t => t.sent <= step && (step < t.ended || (step === t.ended && isAtStep && !t.loss)));
		const firstLoss = countWhile(this.losses, t => this.steps[t.ended].play + this.lossMs < play);
		return inFlight.concat(this.losses.slice(firstLoss, countWhile(this.losses, t => t.ended <= step)));
	}

	progress(transit, { play }) {
		const start = this.steps[transit.sent].play;
		return Math.min(1, (play - start) / Math.max(1, this.steps[transit.ended].play - start));
	}
}
