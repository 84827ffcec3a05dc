/** Records as readers produce them, and the interfaces of readers and parsers. */
package org.steelworks.data.read.record;
