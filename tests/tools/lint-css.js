// lint-css: checks a style sheet's syntax, and each value against the grammar of its property.
//
//     node tests/tools/lint-css.js FILE
'use strict';

const csstree = require('css-tree');
const fs = require('fs');

const file = process.argv[2];

function report({ line, column }, message) {
	console.log(`${file}:${line}:${column}: ${message}`);
	process.exitCode = 1;
}

function checkDeclaration({ property, value, loc }) {
	if (property.startsWith('--') || csstree.generate(value).includes('var(')) {
		return;
	}
	const { error } = csstree.lexer.matchProperty(property, value);
	if (error) {
		report(loc.start, `${property}: ${error.rawMessage || error.message}`);
	}
}

const sheet = csstree.parse(fs.readFileSync(file, 'utf8'), { positions: true, onParseError: error => report(error, error.message) });
csstree.walk(sheet, { visit: 'Declaration', enter: checkDeclaration });
