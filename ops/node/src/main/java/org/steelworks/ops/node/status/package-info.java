/** The state of the cluster as the API and the dashboard show it, and what needs attention. */
package org.steelworks.ops.node.status;
