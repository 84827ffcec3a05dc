/** Which program this is. */
package org.steelworks.ops.platform.version;
