/* The browser's two stores. Where it denies them, a store of the page's own holds things until the page closes. */
class Passing {
  #held = new Map();
  get length() {
    return this.#held.size;
  }
  key(i) {
    return [...this.#held.keys()][i] ?? null;
  }
  getItem(key) {
    return this.#held.get(key) ?? null;
  }
  setItem(key, value) {
    this.#held.set(key, value);
  }
  removeItem(key) {
    this.#held.delete(key);
  }
}

const open = (find) => {
  try {
    return find() || new Passing();
  } catch {
    return new Passing();
  }
};

export const local = open(() => window.localStorage);
export const session = open(() => window.sessionStorage);
/* Writes if there is room, and says whether there was. */
export const put = (place, key, value) => {
  try {
    place.setItem(key, value);
    return true;
  } catch {
    return false;
  }
};
export const lasting = !(local instanceof Passing);
