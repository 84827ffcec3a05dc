/** Which program this is. */
package org.steelworks.ops.jobs.version;
