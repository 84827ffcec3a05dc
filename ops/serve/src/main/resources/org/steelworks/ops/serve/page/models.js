/* The models that the server has, and the one that is chosen. */
import { byId, make } from './dom.js';
import { local, put } from './places.js';
import { Trouble, models as fetchModels } from './server.js';
import { t } from './words.js';

const CHOSEN = 'steel-model';
const select = byId('model');
let models = [];
let trouble = null;

export const allModels = () => models;
export const chosen = () => models.find(({ id }) => id === select.value);

/* Why there is no model, or null. */
export const modelTrouble = () => trouble;

export const loadModels = async () => {
  trouble = null;
  try {
    models = await fetchModels();
    if (!models.length) trouble = new Trouble('none');
  } catch (failure) {
    trouble = failure instanceof Trouble ? failure : new Trouble('failed', String(failure));
  }
  const wanted = select.value || local.getItem(CHOSEN);
  select.replaceChildren(...models.map(({ id }) => make('option', { value: id }, id)));
  if (!models.length) select.append(make('option', { value: '' }, t('model.none')));
  if (models.some(({ id }) => id === wanted)) select.value = wanted;
  select.disabled = !models.length;
};

export const onChosen = (told) => select.addEventListener('change', () => {
  put(local, CHOSEN, select.value);
  told();
});
