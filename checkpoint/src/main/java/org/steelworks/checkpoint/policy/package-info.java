/** Decides when to save a checkpoint, which ones to keep, and from which one to resume. */
package org.steelworks.checkpoint.policy;
