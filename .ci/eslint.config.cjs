// ESLint's recommended rules, for scripts that run in a browser. .ci/lint installs the packages.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [js.configs.recommended, { languageOptions: { globals: globals.browser } }];
