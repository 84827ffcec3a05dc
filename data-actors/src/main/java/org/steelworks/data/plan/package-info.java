/** Maps steps and leaves to samples, and decides which node feeds a run. No I/O. */
package org.steelworks.data.plan;
