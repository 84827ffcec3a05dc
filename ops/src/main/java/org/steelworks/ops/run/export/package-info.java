/** What an exported model says besides its weights: origin, scores and prompt. Shared by export and download. */
package org.steelworks.ops.run.export;
