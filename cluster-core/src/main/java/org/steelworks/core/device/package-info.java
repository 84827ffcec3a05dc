/** What a cluster knows about wrong devices, which devices computed a run's steps, and how far a step can be trusted. */
@NullMarked
package org.steelworks.core.device;

import org.jspecify.annotations.NullMarked;
