/** Commands that load a model: generation, chat, serving, evaluation and export. */
package org.steelworks.ops.cli.model;
