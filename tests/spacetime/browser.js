// browser: opens a file in headless Chromium, and performs each action with real input events.
//
//     node browser.js FILE[#FRAGMENT] ACTION...
//
//     key=NAME      presses a key, such as ArrowRight or Shift+ArrowRight     click=SELECTOR   clicks the element's centre
//     print=SCRIPT  prints the value of an expression                         text=SELECTOR    prints the elements' texts
//     wait=SCRIPT   waits until an expression is true                         size=WxH         resizes the window
//     theme=dark    selects a colour scheme                                   shot=FILE        saves a screenshot
//     reload        loads the page again, without the cache
//
// It fails if the page throws an exception, logs an error, opens a dialog or requests another file.
'use strict';

const { spawn } = require('child_process');
const { EventEmitter, once } = require('events');
const fs = require('fs');
const os = require('os');
const path = require('path');
const { pathToFileURL } = require('url');

const FLAGS = [
	'--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update',
	'--disable-sync', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND', '--remote-debugging-pipe',
];

// Speaks the DevTools protocol on descriptors 3 and 4.  A reply is emitted under its id, and an event under its method.
class Browser extends EventEmitter {
	constructor(profile) {
		super();
		const sandbox = process.getuid() === 0 ? ['--no-sandbox'] : [];
		let pending = '';
		this.lastId = 0;
		this.child = spawn('chromium', [...FLAGS, ...sandbox, `--user-data-dir=${profile}`], { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] });
		this.child.stdio[4].setEncoding('utf8').on('data', data => {
			const texts = (pending + data).split('\0');
			pending = texts.pop();
			texts.map(text => JSON.parse(text)).forEach(message => this.emit(message.method || String(message.id), message));
		});
	}

	async call(method, params = {}) {
		const id = ++this.lastId;
		this.child.stdio[3].write(JSON.stringify({ id, method, params, sessionId: this.sessionId }) + '\0');
		const [{ result, error }] = await once(this, String(id));
		if (error || result.exceptionDetails) {
			throw new Error(`${method}: ${JSON.stringify(error || result.exceptionDetails)}`);
		}
		return result;
	}

	async evaluate(expression) {
		return (await this.call('Runtime.evaluate', { expression, returnByValue: true, awaitPromise: true })).result.value;
	}

	async close() {
		this.child.stdio[3].write(JSON.stringify({ id: 0, method: 'Browser.close' }) + '\0');
		await once(this.child, 'exit');
	}
}

const actions = {
	async key(browser, name) {
		const event = { key: name.replace('Shift+', ''), modifiers: name.startsWith('Shift+') ? 8 : 0 };
		await browser.call('Input.dispatchKeyEvent', { type: 'keyDown', ...event });
		await browser.call('Input.dispatchKeyEvent', { type: 'keyUp', ...event });
	},
	async click(browser, selector) {
		const box = await browser.evaluate(`document.querySelector(${JSON.stringify(selector)}).getBoundingClientRect().toJSON()`);
		const event = { x: box.x + box.width / 2, y: box.y + box.height / 2, button: 'left', clickCount: 1 };
		await browser.call('Input.dispatchMouseEvent', { type: 'mousePressed', buttons: 1, ...event });
		await browser.call('Input.dispatchMouseEvent', { type: 'mouseReleased', ...event });
	},
	async print(browser, script) {
		console.log(String(await browser.evaluate(script)));
	},
	text: (browser, selector) => actions.print(browser,
		`Array.from(document.querySelectorAll(${JSON.stringify(selector)}), e => e.textContent).filter(Boolean).join(' ')`),
	wait: (browser, script) => browser.evaluate(`(async () => { do { await new Promise(requestAnimationFrame); } while (!(${script})); })()`),
	async size(browser, size) {
		const [width, height] = size.split('x').map(Number);
		await browser.call('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false });
		await actions.wait(browser, `innerWidth === ${width}`);
	},
	theme: (browser, value) => browser.call('Emulation.setEmulatedMedia', { features: [{ name: 'prefers-color-scheme', value }] }),
	reload: browser => Promise.all([once(browser, 'Page.loadEventFired'), browser.call('Page.reload', { ignoreCache: true })]),
	async shot(browser, file) {
		fs.writeFileSync(file, (await browser.call('Page.captureScreenshot')).data, 'base64');
	},
};

async function open(browser, address, problems) {
	const [file, fragment] = address.split('#');
	const url = pathToFileURL(file).href;
	const { targetId } = await browser.call('Target.createTarget', { url: 'about:blank' });
	browser.sessionId = (await browser.call('Target.attachToTarget', { targetId, flatten: true })).sessionId;
	await actions.size(browser, '1200x800');
	for (const event of ['Runtime.exceptionThrown', 'Log.entryAdded', 'Page.javascriptDialogOpening']) {
		browser.on(event, message => problems.push(message));
	}
	browser.on('Network.requestWillBeSent', ({ params: { request } }) => {
		if (request.url !== url && !request.url.startsWith('data:')) {
			problems.push(request);
		}
	});
	await Promise.all(['Runtime', 'Log', 'Page', 'Network'].map(domain => browser.call(`${domain}.enable`)));
	await Promise.all([once(browser, 'Page.loadEventFired'), browser.call('Page.navigate', { url: fragment ? `${url}#${fragment}` : url })]);
}

async function main([address, ...steps]) {
	const profile = fs.mkdtempSync(path.join(os.tmpdir(), 'chromium-'));
	const browser = new Browser(profile);
	const problems = [];
	process.exitCode = 1; // also if Chromium exits early
	try {
		await open(browser, address, problems);
		for (const step of steps) {
			const [name] = step.split('=');
			await actions[name](browser, step.slice(name.length + 1));
		}
	} finally {
		problems.forEach(problem => console.error(JSON.stringify(problem)));
		await browser.close();
		fs.rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
	}
	process.exitCode = problems.length > 0 ? 1 : 0;
}

main(process.argv.slice(2));
