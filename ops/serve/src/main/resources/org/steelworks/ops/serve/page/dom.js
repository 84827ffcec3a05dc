/* Makes elements. Whatever is given as text becomes a text node, so that it can never be markup. */
export const make = (name, attributes = {}, ...inside) => {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value === true) made.setAttribute(key, '');
    else if (value !== false && value !== undefined && value !== null) made.setAttribute(key, value);
  }
  made.append(...inside);
  return made;
};

export const button = (what, text, attributes = {}) => make('button', { type: 'button', 'data-do': what, ...attributes }, text);

export const byId = (id) => document.getElementById(id);
