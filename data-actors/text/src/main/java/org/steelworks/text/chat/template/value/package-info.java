/**
 * Values of the template interpreter, with Python's semantics. Strings remember which characters came from a message.
 */
package org.steelworks.text.chat.template.value;
