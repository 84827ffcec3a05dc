/** Which encoding a text is in, and reading it as UTF-8. */
package org.steelworks.text.encoding;
