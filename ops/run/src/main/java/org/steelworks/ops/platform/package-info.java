/** The machine, child processes, actor health and the program version. This is the lowest layer of ops. */
package org.steelworks.ops.platform;
