/** The inference server, with an OpenAI-compatible API and a chat page. */
package org.steelworks.ops.serve;
