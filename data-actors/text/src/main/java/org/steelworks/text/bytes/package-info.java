/** Access to bytes: eight at a time, and in files that exceed the size limit of a ByteBuffer. */
package org.steelworks.text.bytes;
