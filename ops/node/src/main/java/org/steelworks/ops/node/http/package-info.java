/** The HTTP API: routing, tokens, roles, errors and handlers. */
package org.steelworks.ops.node.http;
