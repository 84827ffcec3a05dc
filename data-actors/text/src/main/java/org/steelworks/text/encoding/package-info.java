/** Encoding detection and transcoding to UTF-8. */
package org.steelworks.text.encoding;
