/** The forward and backward pass of the decoder. */
package org.steelworks.gpu.model;
