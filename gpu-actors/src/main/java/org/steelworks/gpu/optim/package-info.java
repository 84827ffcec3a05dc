/** The optimizer and the learning rate schedule. */
package org.steelworks.gpu.optim;
