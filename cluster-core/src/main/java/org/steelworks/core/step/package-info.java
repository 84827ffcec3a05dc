/** The worker's side of the step protocol, as a pure state machine. */
package org.steelworks.core.step;
