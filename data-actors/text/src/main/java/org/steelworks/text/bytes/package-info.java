/** Access to files that exceed the size limit of a ByteBuffer. */
package org.steelworks.text.bytes;
