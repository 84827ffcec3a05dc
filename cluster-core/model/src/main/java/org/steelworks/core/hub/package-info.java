/** Hugging Face hub model names and their use in recipes. The client is in {@code ops.hub}. */
package org.steelworks.core.hub;
