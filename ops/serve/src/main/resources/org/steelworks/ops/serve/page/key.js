/* Asks the person for the server's key. */
import { byId } from './dom.js';
import { t } from './words.js';

/* Resolves to the key, or to null when the person gives none. `refused`: the server did not take the last one. */
export const askKey = (refused) => new Promise((resolve) => {
  const dialog = byId('key');
  const field = byId('key-value');
  const say = (isRefused) => {
    byId('key-refused').textContent = isRefused ? t('key.refused') : '';
  };
  let given = null;
  field.value = '';
  say(refused);
  dialog.querySelector('form').onsubmit = (event) => {
    event.preventDefault();
    const value = field.value.trim();
    /* A header carries no other characters, so no server has such a key. */
    if (!/^[\x21-\x7e]+$/.test(value)) {
      say(true);
      return;
    }
    given = value;
    dialog.close();
  };
  byId('key-cancel').onclick = () => dialog.close();
  dialog.addEventListener('close', () => resolve(given), { once: true });
  dialog.showModal();
});
