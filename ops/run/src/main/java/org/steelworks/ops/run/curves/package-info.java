/** A run's step metrics, and the plots and TensorBoard files that are made from them. */
package org.steelworks.ops.run.curves;
