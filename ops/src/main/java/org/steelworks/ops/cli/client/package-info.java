/** The client of a cluster's HTTP API, and the commands that use it. */
package org.steelworks.ops.cli.client;
