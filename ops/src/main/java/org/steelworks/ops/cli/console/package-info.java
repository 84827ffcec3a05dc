/** Terminal output, progress lines, logging and exit codes that all commands share. */
package org.steelworks.ops.cli.console;
