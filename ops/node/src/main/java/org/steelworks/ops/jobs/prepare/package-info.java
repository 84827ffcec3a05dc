/** Preprocessing and conversion, as a cluster job or in a command's own process. */
package org.steelworks.ops.jobs.prepare;
