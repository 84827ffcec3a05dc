/**
 * Sweeps that stop their worst points early, by successive halving. These classes are pure. The job scheduler journals
 * each point's {@link org.steelworks.core.halving.Contender}, and acts on {@link org.steelworks.core.halving.HalvingRule}.
 */
@NullMarked
package org.steelworks.core.halving;

import org.jspecify.annotations.NullMarked;
