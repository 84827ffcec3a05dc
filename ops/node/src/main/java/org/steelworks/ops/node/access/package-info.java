/** Controls what non-admin tokens may read, write and run. {@code docs/guides/security.md} has the threat model. */
package org.steelworks.ops.node.access;
