/** Chat templates of other models, programs in Jinja, run as transformers runs them. Pure. */
package org.steelworks.text.chat.template;
