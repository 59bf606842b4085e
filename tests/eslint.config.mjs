// The rules for the project's JavaScript. tests/tools/lint passes this file to ESLint, so the patterns start at the project's top.
import js from '@eslint/js';
import stylistic from '@stylistic/eslint-plugin';
import { defineConfig } from 'eslint/config';
import globals from 'globals';

// The player shows text from a trace, which must never be parsed as HTML.
const htmlParsers = ['innerHTML', 'outerHTML', 'insertAdjacentHTML'];

export default defineConfig([
	js.configs.recommended,
	{
		files: ['cmd/**/*.js'],
		languageOptions: { sourceType: 'script', globals: globals.browser },
		plugins: { '@stylistic': stylistic },
		rules: {
			'@stylistic/indent': ['error', 'tab', { SwitchCase: 0 }],
			'@stylistic/semi': 'error',
			'curly': 'error',
			'eqeqeq': 'error',
			'no-eval': 'error',
			'no-restricted-properties': ['error', ...htmlParsers.map(property => ({ property }))],
			'no-var': 'error',
			'prefer-const': 'error',
		},
	},
	{
		files: ['tests/**/*.{js,cjs}'],
		languageOptions: { sourceType: 'commonjs', globals: globals.node },
	},
]);
