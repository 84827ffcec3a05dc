/** The quickstart, which takes a small model from raw text to chat in one command. */
package org.steelworks.ops.cli.quickstart;
