/** HTTP connections with their proxies and trust stores, JSON requests, and the delays between attempts. */
package org.steelworks.ops.remote.http;
