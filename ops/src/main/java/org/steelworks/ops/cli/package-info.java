/** The entry point of the steel command and its list of subcommands. The highest layer of ops. */
package org.steelworks.ops.cli;
