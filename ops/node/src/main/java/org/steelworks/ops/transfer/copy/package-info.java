/** Copies a run's files to and from machines that share no file system with its coordinator. */
package org.steelworks.ops.transfer.copy;
