/** File, thread and future operations that the JDK lacks and that several modules need. */
package org.steelworks.core.io;
