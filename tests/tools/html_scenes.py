"""html_scenes: runs the commands of a guide, keeps the players that they write, and links the guide's text to them."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

CONSOLE_BLOCK = re.compile(r'^```console\n(.*?)^```', re.MULTILINE | re.DOTALL)
# tests/project/guide.bash describes how a command continues on further lines.
COMMAND = re.compile(r'''
    ^\$[ ](
        (?:.*\\\n)*
        (?: .*<<'?EOF.*\n (?:.*\n)*? EOF$
          | .*\{\n (?:.*\n)*? \}$
          | .* )
    )''', re.MULTILINE | re.VERBOSE)
# The guide removes its files at the end, so this follows each block.
KEEP_PLAYERS = 'find . -maxdepth 1 -name "*.html" -size +0 -exec cp -t "$PLAYERS" {} +'


def script(text: str) -> str:
    commands = []
    for block in CONSOLE_BLOCK.findall(text):
        commands += COMMAND.findall(block) + [KEEP_PLAYERS]
    return '\n'.join(commands)


def record(guide: Path, tools: Path, out: Path) -> dict[str, str]:
    """Write the guide's players into `out`, and return their addresses by the name of the scene."""
    addresses = {}
    with tempfile.TemporaryDirectory() as work, tempfile.TemporaryDirectory() as players:
        path = f'{tools.resolve()}:{os.environ["PATH"]}'
        environment = {'PATH': path, 'HOME': work, 'TMPDIR': work, 'PLAYERS': players}
        subprocess.run(['bash', '-c', script(guide.read_text('utf-8'))], cwd=work, env=environment,
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=False)
        for player in Path(players).iterdir():
            addresses[player.stem] = f'{guide.stem}-{player.name}'
            shutil.copyfile(player, out / addresses[player.stem])
    return addresses


def link_section(section: str, addresses: dict[str, str]) -> str:
    """Link the picture, the player's name and each moment, such as #t=30ms, if the section runs a scene."""
    scene = re.search(r'\$ scene ([\w-]+)', section)
    if not scene:
        return section
    name = scene[1]
    if name not in addresses:
        sys.exit(f"html: the scene '{name}' has written no player")
    address = addresses[name]
    button = f'<p><a class="play" href="{address}">Play this run</a></p>'
    section = re.sub(r'<p><img [^>]*></p>', rf'\g<0>\n{button}', section)
    section = re.sub(rf'<code>{name}\.html</code>', rf'<a href="{address}">\g<0></a>', section)
    return re.sub(r'<code>(#t=[\w.]+)</code>', rf'<a href="{address}\1">\g<0></a>', section)


def link(body: str, addresses: dict[str, str]) -> str:
    return ''.join(link_section(section, addresses) for section in re.split(r'(?=<h\d)', body))
