/** Decides which jobs get how many workers, and counts their use. */
package org.steelworks.core.schedule;
