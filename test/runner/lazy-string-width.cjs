// Stands in for string-width in the bundled command line. The package compiles the list of all emoji when it loads, which each
// of hundreds of processes would pay for. It has the same shortcut for ASCII.
module.exports = (text) => (/^[ -~]*$/.test(text) ? text.length : require('string-width').default(text));
