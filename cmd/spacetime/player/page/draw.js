// draw: renders a scene into the page's SVG elements.  Text from the trace is only ever assigned to textContent.
/* global Fact, Weight */
/* exported drawLinks, drawProcesses, drawMessages, drawLogs, drawRegister, drawMilestones, logColumns, timelinePercent */
'use strict';

const ROW_HEIGHT = 50;
const CELL_HEIGHT = 36;
const CELL_PITCH = 52;
const NAME_LENGTH_MAX = 12;
const REGISTER_PITCH = 138;
const MESSAGES_MAX = 300;
const MILESTONE_POSITIONS = 1000;

function add(parent, tag, attributes, text) {
	const element = document.createElementNS(parent.namespaceURI, tag);
	for (const [name, value] of Object.entries(attributes)) {
		element.setAttribute(name, value);
	}
	if (text) {
		element.textContent = text;
	}
	return parent.appendChild(element);
}

function addGroup(parent, x, y, classes) {
	return add(parent, 'g', { class: classes, transform: `translate(${x} ${y})` });
}

// Keeps both ends of a long text, because names and numbers usually differ at the end.
function shorten(text, most) {
	const characters = Array.from(text || '');
	if (characters.length > most) {
		characters.splice(Math.floor((most - 1) / 2), characters.length - most + 1, '…');
	}
	return characters.join('');
}

// --- The stage ---

function drawLinks(layer, scene) {
	const nodes = scene.nodes.map(node => scene.processes[node]);
	const lines = nodes.flatMap((a, i) => nodes.slice(0, i).map(b => `M${a.x} ${a.y}L${b.x} ${b.y}`));
	add(layer, 'path', { class: 'link', d: lines.join('') });
}

// Each direction is marked on the sender's half of the link.
function drawLinkFault(layer, from, to, state) {
	const half = Math.hypot(to.x - from.x, to.y - from.y) / 2;
	const degrees = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI;
	const d = state === 'cut' ? `M${half - 4} -18v36` : `M0 0H${half}`;
	if (!from.isNode || !to.isNode) {
		add(layer, 'path', { class: 'link', d: `M${from.x} ${from.y}L${to.x} ${to.y}` });
	}
	add(layer, 'path', { class: state, d, transform: `translate(${from.x} ${from.y}) rotate(${degrees})` });
}

function drawNode(layer, scene, step, node, register) {
	const { name, x, y } = scene.processes[node];
	const { text: [role, epoch], colour } = scene.fact(step, register ? Fact.REGISTER_ROLE : Fact.ROLE, node, register);
	const { text: [status], number: isDown } = scene.fact(step, Fact.STATUS, node);
	const group = addGroup(layer, x, y, `node c${colour}`);
	const style = { leader: 'solid', proposer: 'solid', candidate: 'hollow dashed', 'pre-candidate': 'hollow dashed' }[role] || 'hollow';
	add(group, 'title', {}, name);
	add(group, 'circle', { class: isDown ? 'down' : style, r: scene.nodeRadius });
	add(group, 'text', { class: 'large bold', y: role || epoch || isDown ? -10 : 5 }, shorten(name, 8));
	add(group, 'text', { class: 'small', y: 7 }, isDown ? status : role);
	add(group, 'text', { class: 'small', y: 22 }, shorten(epoch, 14));
	if (status && !isDown) {
		const badge = addGroup(group, 0, -scene.nodeRadius + 4, '');
		add(badge, 'rect', { class: 'down', x: -28, y: -7, width: 56, height: 14, rx: 4 });
		add(badge, 'text', { y: 4 }, status);
	}
}

function drawClient(layer, { name, x, y }) {
	const group = addGroup(layer, x, y, 'client c0');
	add(group, 'title', {}, name);
	add(group, 'rect', { class: 'hollow', x: -47, y: -14, width: 94, height: 28, rx: 4 });
	add(group, 'text', { y: 5 }, shorten(name, 13));
}

// The nodes show their roles for the register, or for the log if `register` is 0.
function drawProcesses(layer, scene, step, register) {
	layer.replaceChildren();
	for (const from of scene.processes.keys()) {
		for (const to of scene.processes.keys()) {
			const [state] = scene.fact(step, Fact.LINK, from, to).text;
			if (state) {
				drawLinkFault(layer, scene.processes[from], scene.processes[to], state);
			}
		}
	}
	scene.nodes.forEach(node => drawNode(layer, scene, step, node, register));
	scene.processes.filter(process => !process.isNode).forEach(client => drawClient(layer, client));
}

// Places an arrowhead where the route leaves the message's box, so that a paused message shows its direction.
function pointerTransform([x1, y1, x2, y2], width, height) {
	const angle = Math.atan2(y2 - y1, x2 - x1);
	const distance = Math.min(width / 2 / Math.abs(Math.cos(angle)), height / 2 / Math.abs(Math.sin(angle)));
	return `rotate(${angle * 180 / Math.PI}) translate(${distance})`;
}

function drawMessage(layer, transit, isLost) {
	const group = add(layer, 'g', { class: `message c${transit.colour}` });
	const style = transit.isReply ? 'hollow' : 'solid';
	const width = transit.isHeartbeat ? 12 : 14 + 6.6 * transit.label.length;
	const height = transit.isHeartbeat ? 12 : 20;
	add(group, 'title', {}, transit.label);
	if (!isLost) {
		add(group, 'path', { class: 'direction', d: 'M-4 -1H8L4 -6L20 0L4 6L8 1H-4Z', transform: pointerTransform(transit.route, width, height) });
	}
	add(group, 'rect', { class: style, x: -width / 2, y: -height / 2, width, height, rx: height / 2 });
	if (transit.isHeartbeat) {
		layer.prepend(group); // so that it covers no label
	} else {
		add(group, 'text', { class: 'small', y: 4 }, transit.label);
	}
	if (isLost) {
		add(group, 'path', { class: 'cross', d: `M${transit.isHeartbeat ? -8 : width / 2 - 6} -8l16 16m0 -16l-16 16` });
	}
	return Object.assign(group, { transit, isLost });
}

function drawTrail(layer, transit, x, y) {
	const [x0, y0] = transit.route.slice(4);
	add(layer, 'line', { class: transit.isHeartbeat ? 'trail faint' : 'trail', x1: x0, y1: y0, x2: x, y2: y });
}

// Moves the existing elements, so that a click can hit a moving message.  Returns the number of messages that are not drawn.
function drawMessages(layer, trails, scene, position) {
	const unused = new Map(Array.from(layer.children, element => [element.transit, element]));
	const transits = scene.transitsAt(position);
	trails.replaceChildren();
	for (const transit of transits.slice(-MESSAGES_MAX)) {
		const isLost = Boolean(transit.loss) && position.step >= transit.ended;
		const [x1, y1, x2, y2] = transit.route;
		const progress = scene.progress(transit, position);
		const x = x1 + (x2 - x1) * progress;
		const y = y1 + (y2 - y1) * progress;
		let element = unused.get(transit);
		if (element && element.isLost === isLost) {
			unused.delete(transit);
		} else {
			element = drawMessage(layer, transit, isLost);
		}
		element.setAttribute('transform', `translate(${x} ${y})`);
		drawTrail(trails, transit, x, y);
	}
	unused.forEach(element => element.remove());
	return Math.max(0, transits.length - MESSAGES_MAX);
}

// --- Logs and registers ---

function nameWidth(scene) {
	return 12 + 9 * Math.min(NAME_LENGTH_MAX, Math.max(0, ...scene.nodes.map(node => scene.processes[node].name.length)));
}

// Draws the headings and the nodes' names, and returns a group for each node's row.
function drawTable(svg, scene, headings, pitch) {
	const left = nameWidth(scene);
	svg.replaceChildren();
	svg.setAttribute('viewBox', `0 0 ${left + headings.length * pitch} ${22 + scene.nodes.length * ROW_HEIGHT}`);
	headings.forEach((heading, i) => add(svg, 'text', { class: 'small muted', x: left + (i + 0.5) * pitch, y: 15 }, heading));
	return scene.nodes.map((node, i) => {
		const row = addGroup(svg, left, 22 + i * ROW_HEIGHT, 'table-row');
		add(row, 'text', { class: 'bold right', x: -4, y: 23 }, shorten(scene.processes[node].name, NAME_LENGTH_MAX));
		return row;
	});
}

function drawBox(row, column, pitch, { text, colour, isUnproven }) {
	const group = addGroup(row, (column + 0.5) * pitch, 0, `c${colour}`);
	const style = isUnproven ? 'hollow dashed' : 'solid';
	add(group, 'rect', { class: text[0] ? style : 'unknown', x: 2 - pitch / 2, width: pitch - 4, height: CELL_HEIGHT, rx: 4 });
	return group;
}

function drawCell(row, column, cell, title) {
	const [epoch, summary, command] = cell.text;
	const group = drawBox(row, column, CELL_PITCH, cell);
	if (!epoch) {
		return;
	}
	group.classList.add('cell');
	group.detail = { title, json: command || 'No message has carried this command.' };
	add(group, 'title', {}, `${epoch}: ${summary || 'unknown command'}`);
	add(group, 'text', { class: 'small bold', y: 15 }, shorten(epoch, 7) + (cell.isUnproven ? '?' : ''));
	add(group, 'text', { class: 'small', y: 29 }, (summary || '?').replace(/^(.{5}).{3,}$/su, '$1…'));
}

function drawCommitPoint(row, commit, first, columns) {
	const count = commit - first + 1;
	if (count > 0) {
		add(row, 'path', { class: 'commit', d: `M3 41H${Math.min(count, columns) * CELL_PITCH - 1}${count <= columns ? 'v-9' : ''}` });
	} else if (commit > 0) {
		add(row, 'text', { class: 'small muted left', x: 2, y: 47 }, `← committed up to ${commit}`);
	}
}

function logColumns(svg, scene) {
	return Math.max(scene.logColumns, Math.floor((svg.clientWidth - nameWidth(scene)) / CELL_PITCH));
}

function drawLogs(svg, scene, step, first, columns) {
	const indexes = Array.from({ length: columns }, (_, i) => first + i);
	const rows = drawTable(svg, scene, indexes.map(index => shorten(String(index), 7)), CELL_PITCH);
	scene.nodes.forEach((node, i) => {
		for (const index of indexes) {
			drawCell(rows[i], index - first, scene.fact(step, Fact.CELL, node, index), `Entry ${index} of ${scene.processes[node].name}`);
		}
		drawCommitPoint(rows[i], scene.fact(step, Fact.COMMIT, node).number, first, columns);
	});
}

function drawRegister(svg, scene, step, register) {
	const rows = drawTable(svg, scene, ['promised ballot', 'accepted', 'knows as chosen'], REGISTER_PITCH);
	scene.nodes.forEach((node, i) => {
		const { text, number, colour, isUnproven } = scene.fact(step, Fact.REGISTER, node, register);
		[number, colour, 0].forEach((boxColour, column) => {
			const box = drawBox(rows[i], column, REGISTER_PITCH, { text: [text[column]], colour: boxColour, isUnproven });
			if (text[column]) {
				add(box, 'title', {}, text[column]);
				add(box, 'text', { y: 23 }, shorten(text[column], 18) + (isUnproven ? '?' : ''));
			}
		});
	});
}

// --- The timeline ---

function timelinePercent(scene, at) {
	const start = scene.steps[0].at;
	return 100 * (at - start) / Math.max(1, scene.steps[scene.last].at - start);
}

function drawFaultBands(layer, scene) {
	scene.history(Fact.FAULTS).forEach((fact, i, all) => {
		const start = timelinePercent(scene, scene.steps[fact.from].at);
		const end = timelinePercent(scene, scene.steps[all[i + 1] ? all[i + 1].from : scene.last].at);
		if (fact.text[0]) {
			add(add(layer, 'rect', { class: 'fault', x: `${start}%`, width: `${end - start}%`, y: 25, height: 11 }), 'title', {}, fact.text[0]);
		}
	});
}

function drawElections(layer, scene, weight, style) {
	const occupied = new Set();
	scene.steps.forEach((step, i) => {
		const percent = timelinePercent(scene, step.at);
		const place = Math.round(percent / 100 * MILESTONE_POSITIONS);
		if (step.weight !== weight || occupied.has(place)) {
			return;
		}
		const role = scene.nodes.map(node => scene.fact(i, Fact.ROLE, node)).find(fact => fact.from === i);
		const circle = add(layer, 'circle', { class: `election ${style} c${role ? role.colour : 0}`, cx: `${percent}%`, cy: 13, r: 5 });
		add(circle, 'title', {}, step.caption);
		circle.step = i;
		occupied.add(place);
	});
}

function drawMilestones(layer, scene) {
	drawFaultBands(layer, scene);
	drawElections(layer, scene, Weight.CANDIDATE, 'hollow');
	drawElections(layer, scene, Weight.LEADER, 'solid');
}
