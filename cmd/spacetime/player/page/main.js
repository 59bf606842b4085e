// main: creates the player, and connects the keyboard and the pointer to it.
/* global Player, Scene, byId */
'use strict';

const player = new Player(new Scene(JSON.parse(byId('scene').textContent)));

function stepOrJump(event, direction) {
	if (event.shiftKey) {
		player.jump(player.majorSteps, direction);
	} else {
		player.stepBy(direction);
	}
}

const keys = new Map([
	[' ', () => player.toggle()],
	['ArrowLeft', event => stepOrJump(event, -1)],
	['ArrowRight', event => stepOrJump(event, 1)],
	['PageUp', () => player.jump(player.milestones, -1)],
	['PageDown', () => player.jump(player.milestones, 1)],
	['Home', () => player.seekStep(0)],
	['End', () => player.seekStep(player.scene.last)],
	['+', () => player.changeSpeed(1)],
	['=', () => player.changeSpeed(1)],
	['-', () => player.changeSpeed(-1)],
	['m', () => player.showNextMessage()],
	['M', () => player.showNextMessage()],
	['[', () => player.scrollLogs(-1)],
	[']', () => player.scrollLogs(1)],
	['Escape', () => player.closeDetail()],
]);

function handleKey(event) {
	// Some layouts type brackets with AltGr, which is reported as Ctrl and Alt.
	const isShortcut = event.metaKey || event.ctrlKey !== event.altKey;
	const pressesControl = event.key === ' ' && document.activeElement.matches('button, select');
	if (keys.has(event.key) && !isShortcut && !pressesControl) {
		event.preventDefault();
		keys.get(event.key)(event);
	}
}

// A click does not move the focus to the button, so Space still plays and pauses.
function connectButton(id, action) {
	byId(id).addEventListener('mousedown', event => event.preventDefault());
	byId(id).addEventListener('click', action);
}

function dragTimeline(event) {
	const { left, width } = byId('marks').getBoundingClientRect();
	if (event.type === 'pointerdown' && event.target.step) {
		player.seekStep(event.target.step);
	} else if (event.buttons & 1) {
		player.seekFraction((event.clientX - left) / width);
	}
}

function openDetail(event) {
	const element = event.target.closest('.message, .cell');
	if (element && element.transit) {
		player.showMessage(element.transit);
	} else if (element) {
		player.showDetail(element.detail);
	}
}

connectButton('play', () => player.toggle());
connectButton('previous', event => stepOrJump(event, -1));
connectButton('next', event => stepOrJump(event, 1));
connectButton('earlier', () => player.scrollLogs(-1));
connectButton('later', () => player.scrollLogs(1));
connectButton('close', () => player.closeDetail());
byId('register-choice').addEventListener('change', () => player.redraw());
byId('timeline').addEventListener('pointerdown', dragTimeline);
byId('timeline').addEventListener('pointermove', dragTimeline);
// A moving message may have left the pointer by the time of the click.
document.addEventListener('mousedown', openDetail);
document.addEventListener('click', openDetail);
document.addEventListener('keydown', handleKey);
window.addEventListener('resize', () => player.redraw());
window.addEventListener('hashchange', () => player.loadAddress());
player.loadAddress();
