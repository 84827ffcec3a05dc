/** What tokens below the role admin may read, write and run. {@code docs/security.md} has the threat model. */
package org.steelworks.ops.node.access;
