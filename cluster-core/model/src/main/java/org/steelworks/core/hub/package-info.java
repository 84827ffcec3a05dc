/** Names of models on a Hugging Face hub, and what a recipe needs of them. The client is in {@code ops.hub}. */
package org.steelworks.core.hub;
