/* Opens and closes the list of conversations and the settings. On a narrow screen they cover the conversation. */
import { byId } from './dom.js';

const isNarrow = matchMedia('(max-width:760px)');
const main = document.querySelector('main');
const other = { list: 'settings', settings: 'list' };

export const isOpen = (id) => byId(`open-${id}`).getAttribute('aria-expanded') === 'true';

/* What is covered takes no focus. */
const guard = () => {
  main.inert = isNarrow.matches && (isOpen('list') || isOpen('settings'));
};

const set = (id, open) => {
  byId(`open-${id}`).setAttribute('aria-expanded', String(open));
  if (id === 'list') byId(id).classList.toggle('open', open);
  else byId(id).hidden = !open;
  guard();
};

export const close = (id) => {
  if (!isOpen(id)) return;
  set(id, false);
  byId(`open-${id}`).focus();
};

const toggle = (id) => {
  if (isOpen(id)) {
    close(id);
    return;
  }
  if (isNarrow.matches) set(other[id], false);
  set(id, true);
  byId(id).querySelector('button,textarea,input').focus();
};

for (const id of Object.keys(other)) byId(`open-${id}`).addEventListener('click', () => toggle(id));
byId('settings').addEventListener('click', ({ target }) => target.dataset.do === 'close-settings' && close('settings'));
isNarrow.addEventListener('change', guard);
