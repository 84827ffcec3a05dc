/** The file formats of a checkpoint: its manifest and safetensors. */
package org.steelworks.checkpoint.format;
