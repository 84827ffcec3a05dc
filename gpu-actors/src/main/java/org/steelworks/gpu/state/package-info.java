/** The weights and optimizer state that a worker holds. */
package org.steelworks.gpu.state;
