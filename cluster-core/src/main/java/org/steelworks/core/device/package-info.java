/**
 * Which devices a cluster has, what it knows about wrong ones, which devices computed a run's steps, and how far a step
 * can be trusted.
 */
@NullMarked
package org.steelworks.core.device;

import org.jspecify.annotations.NullMarked;
