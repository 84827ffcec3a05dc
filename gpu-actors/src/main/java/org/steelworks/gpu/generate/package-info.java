/** Token generation: prefill, decoding, the KV cache and sampling. */
package org.steelworks.gpu.generate;
