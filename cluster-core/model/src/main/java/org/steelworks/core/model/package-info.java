/** The parameter layout of a model. */
package org.steelworks.core.model;
