/** Downloads models from a Hugging Face hub into the cache that {@code huggingface_hub} uses. */
package org.steelworks.ops.remote.hub;
