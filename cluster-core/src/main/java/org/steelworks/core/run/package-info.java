/** The actors that coordinate a training run and assign workers to it. */
package org.steelworks.core.run;
