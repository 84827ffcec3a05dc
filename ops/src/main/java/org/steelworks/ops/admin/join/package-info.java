/** How a machine joins a cluster with one file: its certificate, and where the others are. */
package org.steelworks.ops.admin.join;
