/** The actor that saves and publishes checkpoints. */
package org.steelworks.checkpoint.actor;
