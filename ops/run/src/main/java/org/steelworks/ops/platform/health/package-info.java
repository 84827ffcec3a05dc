/** The health of actors and workers, as nodes report it to each other. */
package org.steelworks.ops.platform.health;
