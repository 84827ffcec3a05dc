/** The product version and build digest. */
package org.steelworks.ops.platform.version;
