/** Estimates of a run's memory, computation and network traffic. */
package org.steelworks.gpu.plan;
