/** Cluster membership: founding, joining, TLS, and downing lost nodes. */
package org.steelworks.core.node;
