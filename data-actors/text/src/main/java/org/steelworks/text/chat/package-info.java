/** Renders conversations with chat templates, and parses tool calls and reasoning. Performs no I/O. */
package org.steelworks.text.chat;
