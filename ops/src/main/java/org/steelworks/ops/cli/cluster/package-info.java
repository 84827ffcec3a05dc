/** Commands that start nodes and administer machines, certificates and backups. */
package org.steelworks.ops.cli.cluster;
