// player: holds the current position, advances it during playback, and updates the page.
/* global Fact, Weight, countWhile, formatTime, indentJson, parseTime */
/* global drawLinks, drawProcesses, drawMessages, drawLogs, drawRegister, drawMilestones, logColumns, timelinePercent */
/* exported Player */
'use strict';

const SPEEDS = [0.25, 0.5, 1, 2, 4, 8, 16, 64, 256, 1024];
const FRAME_MS_MAX = 250; // a tab in the background gets no frames, and must not skip ahead
const REGISTER_CHOICES_MAX = 1000;

function byId(id) {
	return document.getElementById(id);
}

function setText(id, text) {
	if (byId(id).textContent !== text) {
		byId(id).textContent = text;
	}
}

function placeLine(id, percent) {
	byId(id).setAttribute('x1', `${percent}%`);
	byId(id).setAttribute('x2', `${percent}%`);
}

class Player {
	constructor(scene) {
		const stepsFrom = weight => Array.from(scene.steps.keys()).filter(i => scene.steps[i].weight >= weight);
		this.scene = scene;
		this.position = scene.positionOfStep(0);
		this.majorSteps = stepsFrom(Weight.MAJOR);
		this.milestones = stepsFrom(Weight.CANDIDATE).concat(scene.history(Fact.FAULTS).map(fact => fact.from)).sort((a, b) => a - b);
		this.registerNames = new Map(scene.history(Fact.ACTIVE_REGISTER).map(fact => [fact.number, fact.text[0]]));
		this.frameRequest = null; // null while paused
		this.scrolledIndex = null; // null while the logs follow the run
		this.openTransit = null;
		this.setUpPage();
	}

	setUpPage() {
		const { scene } = this;
		document.title = byId('title').title = byId('title').textContent = scene.title;
		byId('stage').setAttribute('viewBox', `0 0 ${scene.width} ${scene.height}`);
		byId('log-panel').hidden = !scene.has(Fact.CELL);
		byId('register-panel').hidden = !scene.has(Fact.REGISTER);
		byId('register-choice').hidden = this.registerNames.size < 2;
		byId('register-choice').add(new Option('the latest in use', 0));
		for (const [number, name] of Array.from(this.registerNames).slice(0, REGISTER_CHOICES_MAX)) {
			byId('register-choice').add(new Option(name, number));
		}
		SPEEDS.forEach(speed => byId('speed').add(new Option(`${speed}×`, speed, speed === 1, speed === 1)));
		drawLinks(byId('links'), scene);
		drawMilestones(byId('milestones'), scene);
		this.redraw();
	}

	// --- Drawing ---

	// Returns the first index that the logs show while they follow the run.
	followedIndex() {
		const last = this.scene.fact(this.position.step, Fact.LAST_COLUMN).number;
		return Math.max(this.scene.firstIndex, last - this.columns + 1);
	}

	drawState() {
		const { scene, position: { step } } = this;
		const [faults] = scene.fact(step, Fact.FAULTS).text;
		const [firstRegister] = this.registerNames.keys();
		const selected = Number(byId('register-choice').value);
		const register = selected || scene.fact(step, Fact.ACTIVE_REGISTER).number || firstRegister;
		setText('faults', faults ? `Faults: ${faults}` : '');
		drawProcesses(byId('processes'), scene, step, selected || scene.fact(step, Fact.ROLE_VIEW).number);
		if (scene.has(Fact.CELL)) {
			drawLogs(byId('logs'), scene, step, this.scrolledIndex || this.followedIndex(), this.columns);
		}
		if (register) {
			setText('register-name', `Register ${this.registerNames.get(register)}`);
			drawRegister(byId('register'), scene, step, register);
		}
	}

	// pace.c has the same rule.
	readingMs(caption) {
		return this.scene.captionMs * (caption.includes('. ') ? 2 : 1);
	}

	// Unless the user has stepped to this event, a recent major caption stays until it can be read.
	caption() {
		const { steps } = this.scene;
		const major = steps[this.majorSteps[countWhile(this.majorSteps, i => i <= this.position.step) - 1]];
		if (major && !this.position.isStepped && this.position.play < major.play + this.readingMs(major.caption)) {
			return major.caption;
		}
		return steps[this.position.step].caption;
	}

	drawMotion() {
		const { scene, position } = this;
		const percent = timelinePercent(scene, position.at);
		const omittedMessages = drawMessages(byId('messages'), byId('trails'), scene, position);
		const omissions = [[scene.omittedProcesses, 'processes'], [omittedMessages, 'messages']];
		setText('omissions', omissions.filter(([count]) => count).map(([count, what]) => `${count} more ${what} are not drawn.`).join(' '));
		setText('caption', this.caption());
		setText('time', `${formatTime(position.at)} · event ${position.step} of ${scene.last}`);
		placeLine('cursor', percent);
		byId('timeline').setAttribute('aria-valuenow', percent.toFixed(1));
		byId('timeline').setAttribute('aria-valuetext', formatTime(position.at));
	}

	redraw() {
		this.columns = logColumns(byId('logs'), this.scene);
		this.drawState();
		this.drawMotion();
	}

	moveTo(position) {
		const isNewStep = position.step !== this.position.step;
		this.position = position;
		if (isNewStep) {
			this.drawState();
		}
		this.drawMotion();
	}

	// --- Playback ---

	play() {
		if (this.position.step === this.scene.last) {
			this.moveTo(this.scene.positionOfStep(0));
		}
		this.scrolledIndex = null;
		setText('play', 'Pause');
		byId('caption').setAttribute('aria-live', 'off');
		this.frameRequest = requestAnimationFrame(now => this.advance(now, now));
	}

	advance(before, now) {
		const elapsed = Math.min(now - before, FRAME_MS_MAX) * Number(byId('speed').value);
		this.moveTo(this.scene.positionOfTime('play', this.position.play + elapsed));
		if (this.position.step === this.scene.last) {
			this.pause();
		} else {
			this.frameRequest = requestAnimationFrame(next => this.advance(now, next));
		}
	}

	pause() {
		cancelAnimationFrame(this.frameRequest);
		this.frameRequest = null;
		setText('play', 'Play');
		byId('caption').setAttribute('aria-live', 'polite');
	}

	toggle() {
		if (this.frameRequest === null) {
			this.play();
		} else {
			this.pause();
			this.saveAddress();
		}
	}

	changeSpeed(direction) {
		byId('speed').selectedIndex = Math.max(0, Math.min(byId('speed').selectedIndex + direction, SPEEDS.length - 1));
	}

	// --- Seeking ---

	seek(position) {
		this.pause();
		this.moveTo(position);
		this.saveAddress();
	}

	seekStep(step) {
		this.seek({ ...this.scene.positionOfStep(step), isStepped: true });
	}

	seekFraction(fraction) {
		const { steps, last } = this.scene;
		this.seek(this.scene.positionOfTime('at', steps[0].at + fraction * (steps[last].at - steps[0].at)));
	}

	stepBy(direction) {
		this.seekStep(this.position.step + direction);
	}

	// Moves to the next or the previous of these steps.
	jump(steps, direction) {
		if (direction > 0) {
			this.seekStep(steps[countWhile(steps, i => i <= this.position.step)] || this.scene.last);
		} else {
			this.seekStep(steps[countWhile(steps, i => i < this.position.step) - 1] || 0);
		}
	}

	// Browsers limit how often a page may change its address, so this waits for the last of a series of changes.
	saveAddress() {
		const { at, step } = this.position;
		const event = this.scene.positionOfTime('at', at).step === step ? '' : `&event=${step}`;
		clearTimeout(this.addressTimer);
		this.addressTimer = setTimeout(() => history.replaceState(null, '', `#t=${at / 1e6}ms${event}`), 200);
	}

	loadAddress() {
		const parameters = new URLSearchParams(location.hash.slice(1));
		const text = parameters.get('t');
		const step = parseInt(parameters.get('event'), 10);
		const at = parseTime(text);
		if (text === null) {
			return;
		}
		clearTimeout(this.addressTimer);
		this.pause();
		if (at === null) {
			setText('caption', `Cannot open #t=${text}: use a time with a unit, such as #t=250ms.`);
		} else if (this.scene.steps[step] && this.scene.steps[step].at === at) {
			this.moveTo({ ...this.scene.positionOfStep(step), isStepped: true });
		} else {
			this.openTime(at);
		}
	}

	// Marks the time on the timeline.  If no message is in flight, the one that has just arrived stays visible.
	openTime(at) {
		const position = this.scene.positionOfTime('at', at);
		if (this.scene.transitsAt(position).length === 0) {
			position.play = this.scene.steps[position.step].play;
		}
		this.moveTo(position);
		placeLine('opened', timelinePercent(this.scene, position.at));
	}

	scrollLogs(direction) {
		const followed = this.followedIndex();
		const first = Math.max(this.scene.firstIndex, (this.scrolledIndex || followed) + direction * (this.columns - 1));
		const passesFollowed = this.scrolledIndex !== null && (this.scrolledIndex - followed) * (first - followed) < 0;
		this.scrolledIndex = passesFollowed || first === followed ? null : first;
		this.drawState();
	}

	// --- Details ---

	showDetail({ title, json }, note = '') {
		this.pause();
		setText('detail-title', title);
		setText('json', indentJson(json) + note);
		byId('detail').hidden = false;
		byId('detail-title').scrollIntoView({ block: 'nearest' });
	}

	showMessage(transit) {
		const { processes, steps, messageBytes } = this.scene;
		const fate = transit.loss ? `lost (${transit.loss})` : 'delivered';
		const end = transit.hasFate ? `${fate} at ${formatTime(steps[transit.ended].at)}` : 'still in flight at the end';
		const title = `${processes[transit.src].name} to ${processes[transit.dest].name}, ${end}`;
		const note = transit.bytes > messageBytes ? `…\n\nThe trace has all ${transit.bytes} bytes.` : '';
		this.openTransit = transit;
		this.showDetail({ title, json: this.scene.messageText(transit) }, note);
	}

	// Cycles through the visible messages, starting with that of the current event.
	showNextMessage() {
		const { step } = this.position;
		const isCurrent = transit => Number(transit.sent === step || transit.ended === step);
		const transits = this.scene.transitsAt(this.position).sort((a, b) => isCurrent(b) - isCurrent(a));
		if (transits.length > 0) {
			this.showMessage(transits[(transits.indexOf(this.openTransit) + 1) % transits.length]);
		}
	}

	closeDetail() {
		this.openTransit = null;
		byId('detail').hidden = true;
	}
}
