/** Machines of a cluster as its operators reach them: over ssh, by a file that lists them. */
package org.steelworks.ops.admin.hosts;
